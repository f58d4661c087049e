// OutageDetector produces the outages that `parley bench failover` reports. It matches the gaps between
// acknowledgements with the changes of leader. A change of leader and the gaps around it form one outage.
// Several changes in quick succession also form a single outage. A gap without a change of leader is reported
// only if it is long enough. The detector reads no clock.
//
// Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "load/gap_tracker.h"
#include "load/leader_poller.h"

namespace parley::cli {

struct Outage {
  load::Gap gap;
  std::uint32_t leader_before = 0;  // Zero if unknown.
  std::uint32_t leader_after = 0;
  bool has_ended = true;
  bool operator==(const Outage&) const = default;
};

class OutageDetector {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // A gap shorter than `min_gap` is reported only together with a change of leader.
  explicit OutageDetector(std::chrono::nanoseconds min_gap) : min_gap_(min_gap) {}

  void add(const std::vector<load::Gap>& gaps);
  // Takes the latest observation of the leader, and returns the outages that are now complete and were not
  // returned before. `open_gap` is the current gap since the last acknowledgement.
  [[nodiscard]] std::vector<Outage> take_completed(const std::optional<load::LeaderInfo>& latest,
                                                   const load::Gap& open_gap);
  // Returns all remaining outages at the end of the benchmark, including one that is still in progress.
  [[nodiscard]] std::vector<Outage> finish(const load::Gap& open_gap);

 private:
  // A change of leader, or several changes in quick succession. `from` is the time at which the old leader
  // was last observed. `to` is the time at which the newest leader was first observed.
  struct LeaderChange {
    std::uint32_t leader_before = 0;
    Time from;
    Time to;
  };
  [[nodiscard]] Outage take_change();

  const std::chrono::nanoseconds min_gap_;
  std::vector<load::Gap> gaps_;  // Gaps that have not been reported yet.
  std::optional<load::LeaderInfo> leader_;
  std::optional<LeaderChange> change_;  // A change that has not been reported yet.
};

// Returns a line such as "21:40:03  no response for 31 ms, the leader changed from node 2 to node 1".
[[nodiscard]] std::string describe(const Outage& outage);
[[nodiscard]] std::string to_json(const Outage& outage);

}  // namespace parley::cli
