#include "raft/internal/linearizable_reads.h"

#include <algorithm>

#include "raft/quorum.h"

namespace parley::raft {
namespace {

void answer(CoreState& state, const ReadBatch& batch, std::optional<Index> index) {
  for (const std::uint64_t read_id : batch.local) {
    state.output.reads.push_back({.read_id = read_id, .index = index});
  }
  for (const RemoteRead& read : batch.remote) {
    state.send(read.from, ReadIndexResponse{.read_id = read.read_id, .index = index});
  }
}

void answer(CoreState& state, const std::vector<std::uint64_t>& reads, std::optional<Index> index) {
  for (const std::uint64_t read_id : reads) {
    state.output.reads.push_back({.read_id = read_id, .index = index});
  }
}

}  // namespace

void start_read(CoreState& state, std::uint64_t read_id) {
  const std::size_t limit = state.config.flow.max_pending_reads;
  if (Leader* leader = state.as_leader(); leader != nullptr && leader->reads.pending() < limit) {
    leader->reads.add_local(read_id);
    return;
  }
  if (auto* follower = std::get_if<Follower>(&state.role);
      follower != nullptr && follower->leader && follower->reads.pending() < limit) {
    follower->reads.add(read_id);
    return;
  }
  state.output.reads.push_back({.read_id = read_id, .index = std::nullopt});
}

void fail_reads(CoreState& state) {
  if (Leader* leader = state.as_leader(); leader != nullptr) {
    for (const ReadBatch& batch : leader->reads.fail_all()) {
      answer(state, batch, std::nullopt);
    }
  }
  if (auto* follower = std::get_if<Follower>(&state.role); follower != nullptr) {
    answer(state, follower->reads.fail_all(), std::nullopt);
  }
}

void release_confirmed_reads(CoreState& state) {
  Leader* leader = state.as_leader();
  if (leader == nullptr || leader->reads.pending() == 0) {
    return;
  }
  const std::uint64_t confirmed = quorum_value(state.configuration(), [&](const Member& voter) {
    if (voter == state.self()) {
      return leader->round;
    }
    const auto peer = std::ranges::find(leader->peers, voter, &Progress::member);
    return peer == leader->peers.end() ? 0 : peer->acked_round;
  });
  for (const ReadBatch& batch : leader->reads.confirm(confirmed)) {
    answer(state, batch, batch.index);
  }
}

void request_reads(CoreState& state) {
  auto* follower = std::get_if<Follower>(&state.role);
  if (follower == nullptr || !follower->leader || !follower->reads.wants_request()) {
    return;
  }
  const std::uint64_t request_id = state.next_read_request_id++;
  follower->reads.start_request(request_id, state.now);
  state.send(*follower->leader, ReadIndexRequest{.read_id = request_id});
}

void tick_reads(CoreState& state) {
  auto* follower = std::get_if<Follower>(&state.role);
  if (follower == nullptr || !follower->leader || !follower->reads.asked()) {
    return;
  }
  const TimingConfig& timing = state.config.timing;
  FollowerReads::Request& request = *follower->reads.asked();
  if (state.now - request.asked_at >= timing.election_timeout_ticks) {
    answer(state, follower->reads.answered(request.wire_id), std::nullopt);
  } else if (state.now - request.sent_at >= timing.heartbeat_ticks) {
    request.sent_at = state.now;
    state.send(*follower->leader, ReadIndexRequest{.read_id = request.wire_id});
  }
}

void handle(CoreState& state, const Message& message, const ReadIndexRequest& request) {
  Leader* leader = state.as_leader();
  if (leader == nullptr || leader->reads.pending() >= state.config.flow.max_pending_reads) {
    state.send(message.from, ReadIndexResponse{.read_id = request.read_id, .index = std::nullopt});
    return;
  }
  leader->reads.add_remote({.from = message.from, .read_id = request.read_id});
}

void handle(CoreState& state, const Message& message, const ReadIndexResponse& response) {
  auto* follower = std::get_if<Follower>(&state.role);
  if (follower == nullptr || follower->leader != message.from) {
    return;
  }
  answer(state, follower->reads.answered(response.read_id), response.index);
}

}  // namespace parley::raft
