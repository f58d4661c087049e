// FakeCluster is an in-memory cluster for the tests of background tasks. It gives each node a ClusterAccess,
// and lets a test control the leader, the clock and failures. Every call completes at once on the caller's
// thread.
//
// Thread-safe. The handlers of direct requests and the callbacks of on_write() and on_ask() run while
// FakeCluster's mutex is unlocked, so they may call the cluster.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "operations/cluster/cluster_access.h"

namespace parley::operations {

// What happens to one write of a record.
enum class WriteFault : std::uint8_t {
  none,
  refused,          // The write has no effect, and the error says so.
  unknown_lost,     // The write has no effect, and the error says that the outcome is unknown.
  unknown_applied,  // The write takes effect, and the error says that the outcome is unknown.
};

class FakeCluster {
 public:
  static constexpr std::int64_t kStartTime_s = 1'800'000'000;  // 2027-01-15 08:00:00 UTC

  // The members are the voters 1 to `size`, and node 1 leads.
  explicit FakeCluster(std::uint32_t size = 3);
  ~FakeCluster();
  FakeCluster(const FakeCluster&) = delete;
  FakeCluster& operator=(const FakeCluster&) = delete;

  // The reference stays valid as long as the cluster, even if the node is killed or removed.
  [[nodiscard]] ClusterAccess& node(std::uint32_t id);

  // Makes node `id` the leader of a new term. With id 0 there is no leader. Writes and linearizable reads
  // need a leader that is alive, and a majority of members that are alive.
  void set_leader(std::uint32_t id);
  // Makes the node's reads, writes and direct requests fail, as well as direct requests to it. If the node
  // was the leader, the cluster has no leader afterwards.
  void kill(std::uint32_t id);
  void revive(std::uint32_t id);
  void add_member(std::uint32_t id);
  // The node can no longer use records or send requests, and requests to it fail.
  void remove_member(std::uint32_t id);
  // While a member runs an older release, writes fail with UPGRADE_UNFINISHED, and requests to that member
  // fail with UNIMPLEMENTED.
  void set_older_release(std::uint32_t id, bool is_older = true);
  // Makes the node's stale reads keep returning the records as they are at the time of this call, ignoring
  // later writes. A call with `is_frozen` false ends this.
  void freeze_stale_reads(std::uint32_t id, bool is_frozen = true);
  // Sets a function that can change each result of ClusterAccess::status() before it is returned.
  // NodeStatus::self identifies the node whose status is being read.
  void edit_status(std::function<void(node::NodeStatus&)> edit);
  // Does what `parleyd --restore` does to the state: gives it a new cluster id, and marks it as a rehearsal.
  void restore();

  [[nodiscard]] std::int64_t now_unix_s() const;
  void set_time(std::int64_t unix_s);
  void advance(std::chrono::seconds duration);

  // Applies `fault` to the next `count` writes.
  void fail_next_writes(WriteFault fault, int count = 1);
  // Sets a function that runs before each write that could reach the log. `hook` returns the fault to apply
  // to that write. `hook` may also kill the writing node or the leader. Even then, only the returned fault
  // decides whether the write takes effect. `hook` does not run for a write that fail_next_writes() affects.
  void on_write(std::function<WriteFault(base::NodeId writer, const Record& record)> hook);
  // Sets a function that runs before each direct request. If the function returns false, the request is not
  // delivered, and the sender gets a timeout.
  void on_ask(std::function<bool(base::NodeId from, base::NodeId to, std::string_view topic)> hook);

  // These methods bypass the nodes and their faults.
  [[nodiscard]] Record record(std::string_view name) const;
  void put(const std::string& name, std::string value);
  // Returns the nodes' writes, oldest first, except for writes that did not take effect. FakeCluster has no
  // log, so tests inspect this list instead.
  [[nodiscard]] std::vector<Record> writes() const;

 private:
  class Node;
  using Records = std::map<std::string, Record, std::less<>>;

  // The caller of these methods holds the lock.
  [[nodiscard]] Node& find_node(base::NodeId id) const;
  [[nodiscard]] base::Result<void> check_access(const Node& node, node::ReadMode mode) const;
  [[nodiscard]] base::Result<base::Position> compare_and_set(const Record& record);

  mutable std::mutex mutex_;
  std::map<base::NodeId, std::unique_ptr<Node>> nodes_;
  base::ClusterId cluster_id_{.bytes = {1}};
  base::NodeId leader_{1};
  std::uint64_t term_ = 1;
  base::Position position_{1};
  std::int64_t now_unix_s_ = kStartTime_s;
  Records records_;
  std::vector<Record> writes_;
  WriteFault next_fault_ = WriteFault::none;
  int faults_left_ = 0;
  std::function<void(node::NodeStatus&)> edit_status_;
  std::function<WriteFault(base::NodeId, const Record&)> on_write_;
  std::function<bool(base::NodeId, base::NodeId, std::string_view)> on_ask_;
};

}  // namespace parley::operations
