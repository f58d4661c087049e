// MixedWorkload runs many users who send, read, mark and delete messages through all nodes, and records their
// operations as a history. Each user has one or more devices. Each device is a client on its own thread that
// makes one call after another, and retries each call for up to ten minutes until its outcome is known.
//
// The cluster must outlive the workload. Call the workload's methods from one thread only.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "tests/process/support/cluster.h"
#include "tests/soak/support/history.h"

namespace parley::testing {

// The percentage of each kind of operation. The remaining operations are sends.
struct OperationMix {
  std::uint32_t reads = 0;
  std::uint32_t counts = 0;
  std::uint32_t marks = 0;
  std::uint32_t deletions = 0;
};

struct MixedWorkloadOptions {
  std::uint32_t users = 8;
  std::uint32_t devices = 1;  // The number of devices of each user.
  OperationMix mix;
  std::uint64_t seed = 1;
  // If this list is not empty, each user's second device is tied to one node from the list. The device sends
  // all its calls to that node, even while the node is cut off. The nodes are assigned to the users
  // round-robin.
  std::vector<int> single_nodes;
  std::size_t padding_bytes = 0;  // Added to each message body.
};

class MixedWorkload {
 public:
  MixedWorkload(const Cluster& cluster, MixedWorkloadOptions options);
  ~MixedWorkload();  // Calls finish().
  MixedWorkload(const MixedWorkload&) = delete;
  MixedWorkload& operator=(const MixedWorkload&) = delete;

  // Returns the number of acknowledged sends.
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }
  // Waits until `sends` further sends are acknowledged. Fails the test after two minutes.
  void wait_for_more(std::uint64_t sends) const;
  // Returns the longest time between two consecutive acknowledged sends since this method was last called.
  [[nodiscard]] std::chrono::milliseconds take_longest_gap();

  // Stops each device after its current operation. The nodes that the devices call must be reachable, or else
  // this blocks until those operations time out.
  void finish();
  // The next three methods may be called only after finish().
  [[nodiscard]] const std::vector<Operation>& history() const { return history_; }
  // Returns a description of each failed operation. A failed operation is not in history(). The following
  // count as failed:
  // - a read that failed
  // - a send that was refused
  // - a write whose outcome stayed unknown
  // - a request to mark or delete messages that was refused, if the refusal names no log position (if it
  //   names one, the request goes into the history at that position)
  [[nodiscard]] const std::vector<std::string>& errors() const { return errors_; }
  // Waits until `nodes` have applied the whole history, and returns all inboxes from each node's own state.
  [[nodiscard]] std::map<int, Inboxes> inboxes_at(Cluster& cluster, const std::vector<int>& nodes) const;

 private:
  class Device;
  void record_acknowledgement();

  const MixedWorkloadOptions options_;
  std::vector<std::string> tokens_;  // Indexed by user number.
  std::atomic<MessageNumber> next_message_number_{1};
  std::atomic<std::uint64_t> acknowledged_{0};
  std::mutex mutex_;  // Guards the next two fields.
  std::chrono::steady_clock::time_point last_acknowledged_;
  std::chrono::steady_clock::duration longest_gap_{0};
  std::vector<std::unique_ptr<Device>> devices_;
  std::vector<Operation> history_;
  std::vector<std::string> errors_;
};

}  // namespace parley::testing
