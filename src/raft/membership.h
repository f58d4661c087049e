// Cluster membership. The pure functions in this file validate a Configuration and compute the steps of a
// membership change by joint consensus (Raft thesis 4.3). The class Membership tracks the configurations in
// one node's log.
#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "raft/types.h"

namespace parley::raft {

// The maximum length of each list of voters or learners in a Configuration.
inline constexpr std::size_t kMaxMembers = 64;
inline constexpr std::size_t kMaxRemoved = 64;  // In Configuration::removed.

[[nodiscard]] bool is_joint(const Configuration& configuration);
// Returns true if `member` is an incoming or an outgoing voter.
[[nodiscard]] bool is_voter(const Configuration& configuration, const Member& member);
[[nodiscard]] bool is_member(const Configuration& configuration, const Member& member);
// Returns all voters and learners, sorted and without duplicates.
[[nodiscard]] std::vector<Member> all_members(const Configuration& configuration);

// Checks these conditions, and describes the first one that fails:
//   - There is at least one voter.
//   - Each list of voters or learners is sorted by id, has no id twice, and has at most kMaxMembers members.
//     None of these members has the id or the incarnation 0.
//   - `removed` has at most kMaxRemoved members.
//   - No learner is also a voter.
//   - Each of `next_learners` is an outgoing voter and has no other role.
[[nodiscard]] std::expected<void, std::string> validate(const Configuration& configuration);

// Returns the next configuration to append in order to get from `current` to `target`. `target` must not be a
// joint configuration.
//   - If `current` is joint, `target` must be its incoming half. The result is leave_joint(current), which
//     ends the joint consensus.
//   - If target.leaves_joint_by_itself is true and at most one voter is added or removed, the result is
//     `target` itself, with that flag cleared.
//   - Otherwise the result is a joint configuration, and the change needs a second step after that
//     configuration is committed. If target.leaves_joint_by_itself is true, the leader takes the second step
//     automatically. If the flag is false, the leader waits until the same target is proposed again.
[[nodiscard]] std::expected<Configuration, std::string> next_configuration(const Configuration& current,
                                                                           const Configuration& target);

// Updates next.removed: adds the members of `current` that are missing from `next`, and erases the members
// that `next` admits again. Keeps only the newest kMaxRemoved elements.
void remember_removed(const Configuration& current, Configuration& next);

// Returns the configuration that follows `joint`. The outgoing voters in joint.next_learners become learners.
[[nodiscard]] Configuration leave_joint(const Configuration& joint);

// The history of configurations in one log, by index. The newest configuration is in effect even if it is not
// committed. The earlier ones are kept because truncating the log can bring them back into effect. Not
// thread-safe.
class Membership {
 public:
  Membership(Configuration as_of_compaction, std::vector<ConfigurationAt> in_log);

  // Returns the newest configuration in the log. It has no voters if the log is still empty.
  [[nodiscard]] const Configuration& current() const;
  // Returns the index of the entry that holds current(), or `compaction` if that entry has been compacted.
  [[nodiscard]] Index current_index(Index compaction) const;
  // Returns the configuration that was in effect at `index`.
  [[nodiscard]] const Configuration& as_of(Index index) const;

  // Returns true if `member` is a voter in the configuration at index `commit` or in any later one. Any of
  // these configurations can still end up in effect, because uncommitted entries may be truncated.
  [[nodiscard]] bool may_vote(const Member& member, Index commit) const;
  // Returns true if an entry in the log, at or before index `commit`, removed `member`, and no later entry
  // has added it again.
  [[nodiscard]] bool has_removal_of(const Member& member, Index commit) const;

  void append(Index index, Configuration configuration);
  // Discards the configurations at `index` and later, because those entries are being overwritten.
  void truncate_from(Index index);
  // Discards the configurations up to `point`, which becomes the start of the log.
  void compact(const CompactionPoint& point);
  // Discards all configurations, because a snapshot at `point` has replaced the whole log.
  void reset(const CompactionPoint& point);

  bool operator==(const Membership&) const = default;

 private:
  Configuration base_;
  std::vector<ConfigurationAt> in_log_;
};

}  // namespace parley::raft
