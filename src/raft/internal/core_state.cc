#include "raft/internal/core_state.h"

#include <algorithm>
#include <utility>

#include "base/ensure.h"
#include "raft/index_math.h"

namespace parley::raft {
namespace {

// Mixes the node's identity into the seed, so that nodes with the same seed draw different timeouts.
std::uint64_t per_node_seed(const Config& config) {
  Random mix(config.seed ^ (config.self.incarnation.value() * 0x9E3779B97F4A7C15ULL));
  return mix.next() ^ config.self.id.value();
}

}  // namespace

CoreState::CoreState(Config core_config, RecoveredLog recovered, Index applied)
    : config(std::move(core_config)),
      hard_state(recovered.hard_state),
      handed_hard_state(recovered.hard_state),
      membership(recovered.compaction.configuration, recovered.configurations),
      log(std::move(recovered)),
      durability(hard_state.term),
      commit(std::max(log.compaction().index, applied)),
      deliverable_commit(commit),
      random(per_node_seed(config)) {
  base::ensure(config.validate().has_value(), "the Config must be valid");
  base::ensure(applied <= log.last(), "the applied index must not exceed the log's last index");
  base::ensure(applied >= log.compaction().index, "the applied index must not be below the compaction point");
  base::ensure(hard_state.term >= log.last_term(), "the current term must be at least the last entry's term");
  unapplied.applied = applied;
  next_read_request_id = random.next();
  election_timeout =
      config.timing.election_timeout_ticks + random.below(config.timing.election_timeout_ticks);
  reported_leadership = leadership_status();
}

std::optional<Member> CoreState::known_leader() const {
  if (as_leader() != nullptr) {
    return self();
  }
  if (const auto* follower = std::get_if<Follower>(&role)) {
    return follower->leader;
  }
  return std::nullopt;
}

LeadershipStatus CoreState::leadership_status() const {
  return {.role = static_cast<Role>(role.index()), .term = term(), .leader = known_leader()};
}

bool CoreState::needs_batch() const {
  return hard_state != handed_hard_state || log.handed() != log.last() || installed.has_value();
}

void CoreState::send(const Member& to, MessageBody body) {
  output.messages.push_back({.from = self(), .to = to, .term = term(), .body = std::move(body)});
}

void CoreState::send_once_stored(const Member& to, MessageBody body) {
  durability.hold({.from = self(), .to = to, .term = term(), .body = std::move(body)}, needs_batch());
}

void append_to_log(CoreState& state, Entry entry, std::optional<Configuration> configuration) {
  const Index index = entry.index;
  state.log.append(std::move(entry));
  if (configuration) {
    state.membership.append(index, std::move(*configuration));
  }
}

void truncate_log(CoreState& state, Index from) {
  base::ensure(from > state.commit, "a committed entry must not be overwritten");
  state.log.truncate_from(from);
  state.membership.truncate_from(from);
  state.durability.truncate_from(from);
}

void commit_up_to(CoreState& state, Index index) {
  state.commit = std::max(state.commit, std::min(index, state.log.last()));
  update_deliverable_commit(state);
}

void update_deliverable_commit(CoreState& state) {
  if (state.durability.stored_term() == state.term()) {
    state.deliverable_commit = state.commit;
  }
}

}  // namespace parley::raft
