// RecordingSnapshotPorts records the requests and jobs of the classes that transfer and install snapshots,
// without executing them. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "node/snapshot/snapshot_ports.h"

namespace parley::node::testing {

class RecordingSnapshotPorts final : public SnapshotPorts {
 public:
  [[nodiscard]] bool send(base::NodeId /*to*/, PeerMessage message) override {
    requests.push_back(std::get<SnapshotRequest>(message));
    return true;
  }
  [[nodiscard]] bool compact(const raft::CompactionPoint& /*point*/) override { return true; }
  [[nodiscard]] raft::Index compaction_limit_keeping(std::uint64_t size_bytes) override {
    return raft::Index(size_bytes <= log_bytes_after_entry_8 ? 8 : 0);
  }
  [[nodiscard]] bool submit_snapshot_job(SnapshotJob& job) override {
    if (is_job_queue_full) {
      return false;
    }
    jobs.push_back(std::move(job));
    return true;
  }
  [[nodiscard]] bool copy_state(std::uint64_t id, const std::string& file) override {
    copy_id = id;
    copy_file = file;
    return true;
  }

  [[nodiscard]] std::optional<std::string> check_free_space(std::uint64_t more_bytes) const override {
    return more_bytes > free_bytes ? std::optional<std::string>("there is no free space") : std::nullopt;
  }

  [[nodiscard]] bool has_deleted(const std::string& file) const {
    return std::ranges::any_of(jobs, [&](const SnapshotJob& job) {
      const auto* deletion = std::get_if<DeleteStateFile>(&job);
      return deletion != nullptr && deletion->file == file;
    });
  }

  std::vector<SnapshotRequest> requests;
  std::vector<SnapshotJob> jobs;
  bool is_job_queue_full = false;
  std::uint64_t copy_id = 0;
  std::string copy_file;
  std::uint64_t free_bytes = UINT64_MAX;
  std::uint64_t log_bytes_after_entry_8 = 0;
};

}  // namespace parley::node::testing
