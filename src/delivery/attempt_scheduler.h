// AttemptScheduler chooses which receiver gets the next attempt when several attempts are due. Only a limited
// number of attempts may be in flight at once. The scheduler divides this capacity so that hanging receivers
// cannot occupy all of it (docs/delivery.md, Sharing the attempts in flight). Private to src/delivery, and
// used only on the thread that uses the Dispatcher.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "chat/model/delivery_types.h"

namespace parley::delivery {

// What a receiver's last attempt suggests about its next one. Limits::slow_attempt_ms defines "slow". An
// attempt does not count if its notice was skipped. There are three exceptions to the definitions below:
// - A receiver becomes `unproven` again when its settings, such as its URL, change.
// - When a call is set aside, its failures are attributed to the message and not to the hook. The hook
//   therefore becomes `responsive`, or `unproven` if the last attempt was slow.
// - A failed retry of a call that was set aside is not a failure of the hook either. Only the retry's
//   duration matters. For example, a `responsive` hook stays `responsive` if the retry fails quickly, and
//   becomes `unproven` if the retry fails slowly.
enum class Responsiveness : std::uint8_t {
  responsive,  // The last attempt succeeded, and was not slow.
  unproven,    // There has been no attempt yet, or the last one succeeded slowly.
  failing,     // The last attempt failed, and was not slow.
  hanging,     // The last attempt failed slowly, usually by timing out.
};

// A set of receivers that share a server and have behaved alike so far. If one of them hangs, the others are
// likely to hang too.
struct ReceiverGroup {
  Responsiveness responsiveness{};
  std::string origin;
  auto operator<=>(const ReceiverGroup&) const = default;
};

class AttemptScheduler {
 public:
  // Among the receivers that may start an attempt, the one with the lowest rank goes first.
  struct Rank {
    std::uint32_t failures = 0;
    std::int64_t due_since_ms = 0;
    chat::ReceiverId receiver;
    auto operator<=>(const Rank&) const = default;
  };
  // A receiver whose attempt is due.
  struct Candidate {
    ReceiverGroup group;
    Rank rank;
  };

  explicit AttemptScheduler(std::size_t max_in_flight) : max_in_flight_(max_in_flight) {}

  void add(const Candidate& candidate);
  void remove(const Candidate& candidate);
  // Returns the candidate whose attempt should start now, or nullopt if the limits allow none.
  [[nodiscard]] std::optional<chat::ReceiverId> next() const;

  // Pass the same group to both functions for one attempt, even if the attempt's outcome has moved the
  // receiver to another group.
  void on_attempt_started(const ReceiverGroup& group);
  void on_attempt_ended(const ReceiverGroup& group);

 private:
  struct GroupState {
    std::set<Rank> candidates;
    std::size_t in_flight = 0;
  };
  // Holds one entry for each group that has candidates. The key is the rank of the group's first candidate,
  // and the value is the group's number of attempts in flight. There is one such map for each Responsiveness.
  // The map is sorted by rank, so next() can stop at the first group that may start an attempt.
  using FirstCandidates = std::map<Rank, std::size_t>;

  // Calls `change` with the group's state, and updates `first_candidates_`.
  void change_group(const ReceiverGroup& group, const auto& change);
  [[nodiscard]] bool has_space_for(Responsiveness responsiveness) const;
  [[nodiscard]] bool has_space_in_group(Responsiveness responsiveness, std::size_t group_in_flight) const;

  std::size_t max_in_flight_;
  std::map<ReceiverGroup, GroupState> groups_;  // Only the groups with candidates or attempts in flight.
  std::map<Responsiveness, FirstCandidates> first_candidates_;
  std::size_t in_flight_ = 0;
  std::size_t retries_in_flight_ = 0;
};

}  // namespace parley::delivery
