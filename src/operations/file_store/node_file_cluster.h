// NodeFileCluster implements FileCluster with a running node. Thread-safe.
#pragma once

#include <chrono>
#include <stop_token>
#include <utility>

#include "operations/cluster/node_cluster_access.h"
#include "operations/file_store/file_cluster.h"

namespace parley::operations {

class NodeFileCluster final : public FileCluster {
 public:
  // The parameter `nodes` gives access to the blobs on the nodes' own disks. Some methods wait for the result
  // of such an access. A stop request on `stop` ends that wait.
  NodeFileCluster(NodeClusterAccess& cluster, node::BlobAccess& nodes, std::stop_token stop)
      : cluster_(cluster), nodes_(nodes), stop_(std::move(stop)) {}

  [[nodiscard]] bool is_leader() override { return cluster_.status().is_leader; }
  [[nodiscard]] std::int64_t now_unix_s() override { return cluster_.now_unix_s(); }
  [[nodiscard]] std::chrono::steady_clock::time_point steady_now() override {
    return std::chrono::steady_clock::now();
  }
  [[nodiscard]] std::uint64_t random_number() override;
  [[nodiscard]] bool may_act() override;
  [[nodiscard]] base::Result<node::FileStorageView> read_view(node::ReadMode mode) override;
  [[nodiscard]] base::Result<node::ChunkRange> read_range(unsigned first_bucket) override;
  [[nodiscard]] chat::FileId file_with_chunk(const base::BlobHash& hash) override;
  [[nodiscard]] base::Result<void> write(const node::FileStorageView& view) override;
  [[nodiscard]] base::Result<ClaimsRecord> read_claims() override;
  [[nodiscard]] base::Result<base::Position> write_claims(const ClaimsRecord& record) override;
  [[nodiscard]] MemberReports ask_members(const std::string& request) override;
  [[nodiscard]] base::Result<void> put_on_nodes(const blobs::Blob& blob) override;
  [[nodiscard]] base::Result<base::Payload> get_from_nodes(const base::BlobHash& hash) override;
  [[nodiscard]] base::Result<blobs::ScrubReports> survey_nodes() override;
  [[nodiscard]] base::Result<void> run_jobs(std::size_t count, const Job& job) override;

 private:
  NodeClusterAccess& cluster_;
  node::BlobAccess& nodes_;
  const std::stop_token stop_;
};

}  // namespace parley::operations
