// Stewardship: who becomes and stays a member, who votes, and who leads (docs/protocol.md, rules 11, 12 and
// 16). A leader's steward takes in who comes without a log, lets learners vote once they have caught up, lets
// voters that are gone only learn, and moves leadership away from who is not fit, and then to the highest
// priority that is well. It never removes anybody: that is an operator's. Passive: it asks the core, and
// answers with what to do.
//
//   const auto decision = stewardship.tick(core, candidates);  // after each tick of the core
//   ... = stewardship.take_in(core, asker);                    // and whenever somebody asks for something
//
// A decision is carried out at once or not at all: by Core::propose_configuration (which may still refuse),
// Core::transfer_leadership or Core::step_down. Owned by: whoever drives a Core, beside it. The core's
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "raft/abdication.h"
#include "raft/candidacy.h"
#include "raft/core.h"

namespace parley::raft {

// In ticks of the core; the defaults are for ticks of 20 ms.
struct StewardshipLimits {
  std::size_t max_members = 9;  // voters and learners
  std::size_t min_voters = 3;   // whoever is gone, so many stay voters
  // Nobody takes the place of a member that was heard within this time.
  std::uint64_t lives_ticks = 250;
  // A new member becomes a voter after it has kept up for this long without a break. A demoted voter that
  // returns does not wait: it is promoted as soon as its log is current.
  std::uint64_t settled_ticks = 100;
  // A voter that is silent for so long is gone.
  std::uint64_t gone_ticks = 500;
  // Leadership moves to a higher priority that was well for so long; doubled each time that the node lost it.
  std::uint64_t patience_ticks = 1'500;
  // What doubled the waits is forgotten when all has been well for so long.
  std::uint64_t forgiven_ticks = 90'000;
};

struct ChangeMembers {
  Configuration next;  // for Core::propose_configuration
  bool operator==(const ChangeMembers&) const = default;
};
struct HandOver {
  Member to;
  bool by_order = false;  // for Core::transfer_leadership
  bool operator==(const HandOver&) const = default;
};
struct StepDown {
  bool operator==(const StepDown&) const = default;
};
using Decision = std::variant<ChangeMembers, HandOver, StepDown>;

enum class StewardError : std::uint8_t {
  not_leader,        // or about to hand over: ask whoever leads
  cannot_commit,     // the leader has no majority that it is in touch with, or has only begun: ask again
  change_under_way,  // one at a time: ask again
  already_member,    // add
  id_lives,          // take_in, add: another node with this id was heard a moment ago
  too_many_members,  // take_in, add
  not_member,        // remove, replace, transfer
  still_alive,       // replace
  only_voter,        // nobody would be left
  loses_majority,    // of the voters left too few are in touch and have caught up; `nodes`: who is not
  loses_spare,       // remove: the rest would do, until one more fails; `force` does it
  not_a_voter,       // transfer
  silent,            // transfer: it is not in touch
  behind,            // transfer: it has not caught up
  not_fit,           // transfer: it says that it cannot lead
  nobody_fit,        // transfer to whoever is best: there is no other
};
struct StewardRefusal {
  StewardError why = StewardError::not_leader;
  std::vector<NodeId> nodes{};
  bool operator==(const StewardRefusal&) const = default;
};
// Nothing to do: it is so already.
using StewardAnswer = std::expected<std::optional<Decision>, StewardRefusal>;

class Stewardship {
 public:
  explicit Stewardship(StewardshipLimits limits = {}) : limits_(limits) {}

  // With each tick, after the core's, whatever its role: who follows learns who leads and who loses it. At
  // most one decision, and only a leader's.
  [[nodiscard]] std::optional<Decision> tick(const Core& core, const Candidacies& candidacies);

  // Between two ticks, once this node has found that it is not fit: what it gives back would go into its log
  // again.
  [[nodiscard]] std::optional<Decision> abdicate(const Core& core, const Candidacies& candidacies);

  // `asker` runs and has no log. It becomes a learner, and takes the place of a member with its id that is
  // gone. It may ask as often as it likes.
  [[nodiscard]] StewardAnswer take_in(const Core& core, const Member& asker) const;

  // An operator's orders. `add`: as take_in, but a member with this id is in the way.
  [[nodiscard]] StewardAnswer add(const Core& core, const Member& added) const;
  [[nodiscard]] StewardAnswer remove(const Core& core, NodeId id, bool force) const;
  // The log of this member is gone for good. It votes no more; whoever comes with its id next, and without a
  // log, takes its place.
  [[nodiscard]] StewardAnswer replace(const Core& core, NodeId id) const;
  // `to`: none for whoever is best but this node. The next leader stays, whatever its priority, until it
  // falls.
  [[nodiscard]] StewardAnswer transfer(const Core& core, const Candidacies& candidacies, NodeId to) const;

 private:
  // What this leader has seen of a member, in ticks.
  struct Watch {
    std::uint64_t heard_at = 0;
    std::optional<std::uint64_t> well_since;  // in touch and caught up without a break
    bool is_new = false;                      // this leader added the member, which has not been a voter yet
  };
  // What outlives a leader's term, by id: how often.
  struct Record {
    std::uint32_t leaderships_lost = 0;
  };
  struct Reign {
    Member leader;
    Term term;
    std::uint64_t since = 0;
    bool has_watched = false;  // `watches_` has the members that this node inherited as the leader
  };

  void note_leader(const Core& core);
  void watch(const Status& status, const Candidacies& candidacies);
  void note_failed_hand_over(const Status& status);
  [[nodiscard]] bool was_well_for(const Member& member, std::uint64_t ticks) const;
  [[nodiscard]] std::uint64_t doubled(std::uint64_t ticks, std::uint32_t times) const;
  [[nodiscard]] Record record_of(NodeId id) const;
  [[nodiscard]] bool may_vote(const Status& status, const Member& learner) const;
  [[nodiscard]] std::vector<Member> settled_learners(const Status& status) const;
  [[nodiscard]] std::vector<Member> gone_voters(const Status& status, std::size_t voters) const;
  [[nodiscard]] std::optional<Decision> improve_members(const Status& status) const;
  [[nodiscard]] std::optional<Decision> improve_leader(const Status& status, const Candidacies& candidacies);
  // Of a higher priority, and well for long.
  [[nodiscard]] const PeerStatus* find_better(const Status& status, const Candidacies& candidacies) const;

  StewardshipLimits limits_;
  std::uint64_t now_ = 0;
  std::optional<Reign> reign_;       // of who led last
  std::map<Member, Watch> watches_;  // in this node's own reign
  std::map<NodeId, Record> records_;
  std::optional<Member> asked_;  // to lead, for its priority; did it?
  Abdication abdication_;
};

}  // namespace parley::raft
