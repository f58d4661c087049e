// FileCluster is what the file store's algorithms need from their cluster: the state, the other members, and
// the blobs on the nodes' disks. The algorithms depend only on this interface and on an ObjectStore, so a
// test can run them in a simulation. Thread-safe. The methods block.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "node/api/chat_node.h"
#include "node/files/file_storage_record.h"
#include "operations/file_store/claim.h"
#include "operations/file_store/member_report.h"

namespace parley::operations {

class FileCluster {
 public:
  using Job = std::function<base::Result<void>(std::size_t index)>;

  virtual ~FileCluster() = default;

  [[nodiscard]] virtual bool is_leader() = 0;
  [[nodiscard]] virtual std::int64_t now_unix_s() = 0;
  // Reads a monotonic clock, which does not jump when the time of day is set.
  [[nodiscard]] virtual std::chrono::steady_clock::time_point steady_now() = 0;
  // Two copies of a running process, such as those in a cloned virtual machine, must get different numbers.
  // The result therefore cannot come from a seeded generator.
  [[nodiscard]] virtual std::uint64_t random_number() = 0;
  // Whether the cluster may change the file store. False in a rehearsal, and while this node cannot read its
  // state (see RestoreGuard).
  [[nodiscard]] virtual bool may_act() = 0;

  [[nodiscard]] virtual base::Result<node::FileStorageView> read_view(node::ReadMode mode) = 0;
  // Reads the chunks of one or more buckets from the state, starting at `first_bucket`, with a linearizable
  // read. A bucket here is not an S3 bucket, but the set of chunks whose hashes begin with the same byte.
  [[nodiscard]] virtual base::Result<node::ChunkRange> read_range(unsigned first_bucket) = 0;
  // Returns the id of a file that contains the chunk, or none.
  [[nodiscard]] virtual chat::FileId file_with_chunk(const base::BlobHash& hash) = 0;
  // Stores `view.record` if the stored record still has `view.version`.
  [[nodiscard]] virtual base::Result<void> write(const node::FileStorageView& view) = 0;
  // Reads the record of the cluster's claims, with a linearizable read.
  [[nodiscard]] virtual base::Result<ClaimsRecord> read_claims() = 0;
  // Stores `record.claims` if the stored record still has `record.version`, and returns the new version.
  [[nodiscard]] virtual base::Result<base::Position> write_claims(const ClaimsRecord& record) = 0;
  // Sends `request` to all members, including this node (see kFileStoreTopic).
  [[nodiscard]] virtual MemberReports ask_members(const std::string& request) = 0;

  // The next three methods store, fetch and check the blobs on the nodes' own disks, not those in the file
  // store. They are blocking versions of put(), get() and survey() in node::BlobAccess.
  [[nodiscard]] virtual base::Result<void> put_on_nodes(const blobs::Blob& blob) = 0;
  [[nodiscard]] virtual base::Result<base::Payload> get_from_nodes(const base::BlobHash& hash) = 0;
  [[nodiscard]] virtual base::Result<blobs::ScrubReports> survey_nodes() = 0;

  // Calls `job` with each number below `count`, possibly concurrently, and stops after an error.
  [[nodiscard]] virtual base::Result<void> run_jobs(std::size_t count, const Job& job) = 0;
};

}  // namespace parley::operations
