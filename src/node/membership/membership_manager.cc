#include "node/membership/membership_manager.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr std::size_t kMostNewcomers = 16;
// A bound is needed because a node with an empty log can send a Hello under any id.
constexpr std::size_t kMostKnown = 64;
constexpr std::size_t kMostOrders = 16;
constexpr std::chrono::seconds kForgotten{15};  // A node that still wants to join keeps repeating its Hello.
// Hellos with a removed id are ignored for this long, because peers that do not know of the removal yet may
// still forward them.
constexpr std::chrono::seconds kStillHeardOf{3};
// This is long because a connected node sends its Hello only once.
constexpr std::chrono::minutes kStrangerForgotten{10};
constexpr std::chrono::milliseconds kToldEvery{500};

OrderRefusal refusal_of(raft::StewardError error) {
  switch (error) {
    case raft::StewardError::not_leader:
      return OrderRefusal::not_leader;
    case raft::StewardError::cannot_commit:
      return OrderRefusal::cannot_commit;
    case raft::StewardError::change_under_way:
      return OrderRefusal::change_in_progress;
    case raft::StewardError::already_member:
    case raft::StewardError::id_lives:
      return OrderRefusal::already_member;
    case raft::StewardError::too_many_members:
      return OrderRefusal::too_many_members;
    case raft::StewardError::not_member:
      return OrderRefusal::not_member;
    case raft::StewardError::still_alive:
      return OrderRefusal::still_alive;
    case raft::StewardError::only_voter:
      return OrderRefusal::only_voter;
    case raft::StewardError::loses_majority:
      return OrderRefusal::loses_majority;
    case raft::StewardError::loses_spare:
      return OrderRefusal::loses_spare;
    case raft::StewardError::not_a_voter:
      return OrderRefusal::not_a_voter;
    case raft::StewardError::silent:
      return OrderRefusal::not_reached;
    case raft::StewardError::behind:
      return OrderRefusal::behind;
    case raft::StewardError::not_fit:
    case raft::StewardError::nobody_fit:
      return OrderRefusal::nobody_fit;
  }
  return OrderRefusal::not_leader;
}

// Returns true for errors that clear up within moments, so that the operation should wait instead of failing.
bool may_pass(raft::StewardError error) {
  return error == raft::StewardError::change_under_way || error == raft::StewardError::cannot_commit;
}

bool has_id(const raft::Configuration& configuration, base::NodeId id) {
  return std::ranges::any_of(raft::all_members(configuration),
                             [id](const raft::Member& member) { return member.id == id; });
}

// Returns text such as "nodes 1, 2, 3 vote" or "node 4 learns".
std::string what_they_do(const std::vector<raft::Member>& members, std::string_view verb) {
  std::vector<std::uint32_t> ids;
  for (const raft::Member& member : members) {
    ids.push_back(member.id.value());
  }
  return ids.size() == 1 ? fmt::format("node {} {}s", ids.front(), verb)
                         : fmt::format("nodes {} {}", fmt::join(ids, ", "), verb);
}

}  // namespace

MemberKeeper::MemberKeeper(RaftLog& log, Send send, std::uint32_t priority, raft::StewardshipLimits limits)
    : log_(log), send_(std::move(send)), steward_(limits) {
  candidacies_[log_.core().config().self.id] = {.priority = priority};
}

// Returns true if the Hello is from a former member and must be ignored. Peers can still forward the Hello of
// an incarnation that no longer runs, and such a stale Hello may even have replaced the running incarnation.
// So a former member may rejoin in one case: it sends the Hello itself, its id is still in the configuration,
// and its log is empty, so that it has no data that could be wrong.
bool MemberKeeper::is_barred(const Hello& hello, HeardFrom whom) const {
  return left_.contains(hello.self) && (whom == HeardFrom::another || hello.has_state() ||
                                        !has_id(log_.core().configuration(), hello.self.id));
}

void MemberKeeper::heard(const Hello& hello, bool is_announced, HeardFrom whom, SteadyTime now) {
  const auto removed = removed_at_.find(hello.self.id);
  if (is_barred(hello, whom) || (removed != removed_at_.end() && now - removed->second < kStillHeardOf)) {
    return;
  }
  const base::NodeId id = hello.self.id;
  // The Hello is kept even if this node does not know the members yet, because most peers send it only once.
  if (members_said_.contains(id) || members_said_.size() < kMostKnown) {
    candidacies_[id].priority = hello.priority;
    members_said_[id] = hello;
  }
  if (hello.has_state() && (is_announced || !raft::is_member(log_.core().configuration(), hello.self))) {
    newcomers_.erase(id);
  } else if (newcomers_.contains(id) || newcomers_.size() < kMostNewcomers) {
    Newcomer& newcomer = newcomers_[id];
    newcomer.hello = hello;
    newcomer.heard_at = now;
    newcomer.whom = whom;
  }
}

bool MemberKeeper::speaks_newest_protocol(base::NodeId id) const {
  const auto said = members_said_.find(id);
  return said != members_said_.end() && said->second.peer_protocol >= kPeerProtocol;
}

void MemberKeeper::announced(base::NodeId id) {
  const auto newcomer = newcomers_.find(id);
  if (newcomer != newcomers_.end() && newcomer->second.hello.has_state()) {
    newcomers_.erase(newcomer);
  }
}

void MemberKeeper::heard_stranger(const Hello& hello, SteadyTime now) {
  const bool has_room = strangers_.size() < kMostNewcomers || strangers_.contains(hello.self.id);
  if (hello.peer_protocol == 0 || !has_room) {
    return;
  }
  Newcomer& stranger = strangers_[hello.self.id];
  stranger.hello = hello;
  stranger.heard_at = now;
}

void MemberKeeper::heard_stranger(const raft::Member& member, SteadyTime now) {
  const auto said = members_said_.find(member.id);
  if (said != members_said_.end() && said->second.self == member) {
    heard_stranger(said->second, now);
  }
}

// Only an established leader with no change in progress knows for certain who the members are. Any other
// node's log may be out of date.
bool MemberKeeper::knows_members() const {
  const raft::Status status = log_.core().status();
  return status.role == raft::Role::leader && status.lease_holds && status.term_has_commit &&
         !status.change_under_way;
}

// A non-member may be another incarnation of a member with the same id. It is contacted only while that
// member is unreachable. The member's disk may then be gone for good, and the non-member may be its
// replacement, whose configuration entry was lost in a change of leader.
bool MemberKeeper::has_live_member(base::NodeId id) const {
  const raft::Status status = log_.core().status();
  return std::ranges::any_of(status.peers, [id](const raft::PeerStatus& peer) {
    return peer.member.id == id && peer.recently_active;
  });
}

// Asks each non-member for its last committed entry. on_removal_message() decides from the answer whether the
// node was removed.
void MemberKeeper::ask_strangers(SteadyTime now) {
  const raft::Configuration& members = log_.core().configuration();
  std::erase_if(strangers_, [&](const auto& item) {
    return now - item.second.heard_at >= kStrangerForgotten ||
           raft::is_member(members, item.second.hello.self);
  });
  if (!knows_members()) {
    return;
  }
  for (auto& [id, stranger] : strangers_) {
    if (now - stranger.told_at >= kToldEvery && !has_live_member(id)) {
      stranger.told_at = now;
      // If there is no link yet, a later tick sends the question again.
      [[maybe_unused]] const bool sent = send_(id, Removal{.word = Removal::Word::what_have_you});
    }
  }
}

// Handles a member's report that its log was rolled back. The rest of its log can no longer be trusted. The
// member is first demoted to a learner, and then allowed to wipe its data and rejoin as a new incarnation.
void MemberKeeper::heard_of_loss(const raft::Member& from, SteadyTime now) {
  if (!knows_members()) {
    return;
  }
  if (!raft::is_member(log_.core().configuration(), from)) {
    heard_stranger(from, now);
    return;
  }
  const auto answer = steward_.replace(log_.core(), from.id);
  if (!answer) {
    return;  // Too few voters would remain, or the member still counts as active. It will repeat its report.
  }
  if (*answer) {
    carry_out(**answer);
  } else {
    // If this message is lost, the member repeats its report.
    [[maybe_unused]] const bool sent = send_(from.id, Removal{.word = Removal::Word::begin_anew});
  }
}

Standing MemberKeeper::on_removal(const raft::Member& from, const Removal& said, SteadyTime now) {
  const raft::Core& core = log_.core();
  const bool was_member = raft::is_member(core.configuration_at(core.commit_index()), core.config().self);
  const Removal own{.word = was_member ? Removal::Word::i_have : Removal::Word::i_was_never_in,
                    .last = core.commit_index(),
                    .term = core.term_at(core.commit_index()).value_or(raft::Term())};
  Removal answer = own;
  switch (said.word) {
    case Removal::Word::what_have_you:
      break;
    case Removal::Word::i_have:
    case Removal::Word::i_was_never_in:
      // The leader can confirm a removal only if its own log has the sender's last committed entry. An entry
      // before the compaction point is known to be committed, and its term is not compared.
      if (!knows_members() || raft::is_member(core.configuration(), from) ||
          (said.last >= core.compaction().index && core.term_at(said.last) != said.term)) {
        return Standing::unchanged;
      }
      if (said.word == Removal::Word::i_was_never_in && !left_.contains(from)) {
        if (const auto taken = steward_.take_in(core, from); taken && *taken) {
          carry_out(**taken);
        }
        return Standing::unchanged;
      }
      answer = said;
      answer.word = Removal::Word::you_were_removed;
      break;
    case Removal::Word::i_have_lost_some:
      heard_of_loss(from, now);
      return Standing::unchanged;
    case Removal::Word::begin_anew:
      return Standing::may_begin_anew;
    case Removal::Word::you_were_removed:
      return said.last == own.last && said.term == own.term ? Standing::removed : Standing::unchanged;
  }
  // If this message is lost, the leader asks again.
  [[maybe_unused]] const bool sent = send_(from.id, answer);
  return Standing::unchanged;
}

void MemberKeeper::note_who_left(SteadyTime now) {
  const raft::Core& core = log_.core();
  const raft::Configuration& committed = core.configuration_at(core.commit_index());
  if (committed == committed_) {
    return;
  }
  left_.insert(committed.removed.begin(), committed.removed.end());
  for (const raft::Member& member : raft::all_members(committed_)) {
    if (!raft::is_member(committed, member)) {
      left_.insert(member);
      if (!has_id(committed, member.id)) {
        removed_at_[member.id] = now;
        newcomers_.erase(member.id);  // Drops any pending join request of an earlier incarnation.
      }
    }
  }
  std::erase_if(left_, [&](const raft::Member& member) { return raft::is_member(committed, member); });
  while (left_.size() > raft::kMaxRemoved + kMostKnown) {
    left_.erase(left_.begin());
  }
  committed_ = committed;
}

// Logs each new configuration. A joint configuration is skipped, because it is only a transition.
void MemberKeeper::tell_members() {
  const raft::Configuration& members = log_.core().configuration();
  if (members == told_ || !members.outgoing_voters.empty() || members.voters.empty()) {
    return;
  }
  told_ = members;
  spdlog::info("members: {}{}", what_they_do(members.voters, "vote"),
               members.learners.empty() ? "" : "; " + what_they_do(members.learners, "learn"));
}

// On the leader, adds each node that asks to join as a learner, which then receives the log or a snapshot.
// Any other node forwards the requests to the leader.
void MemberKeeper::take_in(SteadyTime now) {
  std::erase_if(newcomers_, [&](const auto& item) {
    const Newcomer& newcomer = item.second;
    // A node that has become a member is kept, because it does not repeat its Hello and the next leader will
    // need its address. A non-member is dropped if its request has expired, or if it has data, which means
    // that it was removed and is not asking to join.
    return is_barred(newcomer.hello, newcomer.whom) ||
           ((newcomer.hello.has_state() || now - newcomer.heard_at >= kForgotten) &&
            !raft::is_member(log_.core().configuration(), newcomer.hello.self));
  });
  for (auto& [id, newcomer] : newcomers_) {
    if (log_.core().role() != raft::Role::leader) {
      tell(newcomer, now);
      continue;
    }
    const auto answer = steward_.take_in(log_.core(), newcomer.hello.self);
    if (answer && *answer && carry_out(**answer)) {
      spdlog::info("node {} has no data: it is taken in, and votes once it has caught up", id.value());
    } else if (!answer && answer.error().why == raft::StewardError::too_many_members &&
               !std::exchange(newcomer.is_too_many, true)) {
      spdlog::warn("node {} is not taken in: the cluster has as many nodes as it can have", id.value());
    }
  }
}

void MemberKeeper::tell(Newcomer& newcomer, SteadyTime now) {
  const auto leader = log_.core().leader();
  // A leader of an older release would close the connection on receiving this unknown message.
  if (!leader || now - newcomer.told_at < kToldEvery || members_said_[leader->id].peer_protocol == 0) {
    return;
  }
  newcomer.told_at = now;
  // If this message is lost, a later tick sends it again.
  [[maybe_unused]] const bool sent = send_(leader->id, JoinRequest{newcomer.hello});
}

void MemberKeeper::look_at_fitness() {
  const bool is_fit = log_.is_fit_to_lead();
  candidacies_[log_.core().config().self.id].is_fit = is_fit;
  if (is_fit) {
    return;
  }
  if (const auto decision = steward_.abdicate(log_.core(), candidacies_)) {
    carry_out(*decision);
  }
}

// Returns true if every member's release can read the list of removed members in a configuration. A compacted
// log proves this, because compaction starts only after all members have been upgraded.
bool MemberKeeper::can_all_read_who_left(const raft::Configuration& members) const {
  return log_.core().compaction().index > raft::Index(1) ||
         std::ranges::all_of(raft::all_members(members), [this](const raft::Member& member) {
           return member == log_.core().config().self || speaks_newest_protocol(member.id);
         });
}

std::optional<LogPlace> MemberKeeper::carry_out(const raft::Decision& decision) {
  if (const auto* change = std::get_if<raft::ChangeMembers>(&decision)) {
    raft::Configuration next = change->next;
    if (can_all_read_who_left(next)) {
      raft::remember_removed(log_.core().configuration(), next);
    }
    return log_.change_members(next);
  }
  if (const auto* hand_over = std::get_if<raft::HandOver>(&decision)) {
    log_.transfer_leadership(hand_over->to, hand_over->by_order);
  } else {
    log_.step_down();
  }
  return std::nullopt;
}

void MemberKeeper::tick(SteadyTime now) {
  candidacies_[log_.core().config().self.id].is_fit = log_.is_fit_to_lead();
  if (const auto decision = steward_.tick(log_.core(), candidacies_)) {
    carry_out(*decision);
  }
  std::vector<Ordered> left;
  for (Ordered& ordered : std::exchange(orders_, {})) {
    if (auto outcome = go_on(ordered, now)) {
      ordered.what.done(std::move(*outcome));
    } else {
      left.push_back(std::move(ordered));
    }
  }
  orders_ = std::move(left);
  note_who_left(now);
  take_in(now);
  if (!strangers_.empty()) {
    ask_strangers(now);
  }
  tell_members();
}

// ---- Admin operations ----

void MemberKeeper::begins_to_lead() {
  for (auto& [id, candidacy] : candidacies_) {
    if (id != log_.core().config().self.id) {
      candidacy.is_sound.reset();
    }
  }
}

void MemberKeeper::refused_by(base::NodeId peer) {
  for (Ordered& ordered : orders_) {
    const auto* add = std::get_if<AddNode>(&ordered.what.order);
    ordered.is_wrong_node = ordered.is_wrong_node || (add != nullptr && add->id == peer);
  }
}

void MemberKeeper::order(PendingOrder order, SteadyTime now) {
  if (orders_.size() >= kMostOrders) {
    order.done(OrderRefused{.why = OrderRefusal::change_in_progress});
    return;
  }
  orders_.push_back({.what = std::move(order), .change = {}, .next_leader = {}});
  if (auto outcome = go_on(orders_.back(), now)) {
    Ordered done = std::move(orders_.back());
    orders_.pop_back();
    done.what.done(std::move(*outcome));
  }
}

std::optional<OrderOutcome> MemberKeeper::go_on(Ordered& ordered, SteadyTime now) {
  const raft::Core& core = log_.core();
  const bool is_late = ordered.what.deadline <= now;
  if (ordered.change) {
    if (core.commit_index() >= ordered.change->position &&
        core.term_at(ordered.change->position) == ordered.change->term) {
      return MembersChanged{ordered.change->position};
    }
    return is_late || core.term() != ordered.change->term ? std::optional<OrderOutcome>(OrderUnknown{})
                                                          : std::nullopt;
  }
  if (ordered.next_leader) {
    if (core.leader() == ordered.next_leader) {
      return LeaderChanged{.leader = ordered.next_leader->id, .term = core.term().value()};
    }
    return is_late ? std::optional<OrderOutcome>(OrderUnknown{}) : std::nullopt;
  }
  if (ordered.is_wrong_node && !newcomers_.contains(std::get<AddNode>(ordered.what.order).id)) {
    return OrderRefused{.why = OrderRefusal::wrong_node};
  }
  if (is_late) {
    const bool is_awaited = std::holds_alternative<AddNode>(ordered.what.order);
    return OrderRefused{.why = is_awaited ? OrderRefusal::not_reached : OrderRefusal::cannot_commit};
  }
  return begin(ordered);
}

raft::StewardAnswer MemberKeeper::ask_steward(const ClusterOrder& order) const {
  const raft::Core& core = log_.core();
  if (const auto* remove = std::get_if<RemoveNode>(&order)) {
    return steward_.remove(core, remove->id, remove->force);
  }
  if (const auto* replace = std::get_if<ReplaceNode>(&order)) {
    return steward_.replace(core, replace->id);
  }
  if (const auto* transfer = std::get_if<TransferLeadership>(&order)) {
    return steward_.transfer(core, candidacies_, transfer->to);
  }
  // The node to be added must first send a Hello. Until then, the transient error keeps the operation
  // waiting.
  const auto newcomer = newcomers_.find(std::get<AddNode>(order).id);
  return newcomer == newcomers_.end()
             ? std::unexpected(raft::StewardRefusal{raft::StewardError::change_under_way})
             : steward_.add(core, newcomer->second.hello.self);
}

// Returns true if the node to be added has already joined through its own request, before the operation could
// add it.
bool MemberKeeper::is_taken_in(const ClusterOrder& order) const {
  const auto* add = std::get_if<AddNode>(&order);
  const auto newcomer = add == nullptr ? newcomers_.end() : newcomers_.find(add->id);
  return newcomer != newcomers_.end() && !log_.core().status().change_under_way &&
         raft::is_member(log_.core().configuration(), newcomer->second.hello.self);
}

std::optional<OrderOutcome> MemberKeeper::begin(Ordered& ordered) {
  const raft::Core& core = log_.core();
  if (core.role() != raft::Role::leader) {
    return OrderRefused{.why = OrderRefusal::not_leader};
  }
  if (const auto* add = std::get_if<AddNode>(&ordered.what.order);
      add != nullptr && has_id(core.configuration(), add->id) && !newcomers_.contains(add->id)) {
    return OrderRefused{.why = OrderRefusal::already_member};
  }
  if (is_taken_in(ordered.what.order)) {
    return MembersChanged{core.commit_index()};
  }
  const auto answer = ask_steward(ordered.what.order);
  if (!answer) {
    return may_pass(answer.error().why)
               ? std::nullopt
               : std::optional<OrderOutcome>(
                     OrderRefused{.why = refusal_of(answer.error().why), .nodes = answer.error().nodes});
  }
  if (!*answer) {  // The cluster is already as requested.
    return std::holds_alternative<TransferLeadership>(ordered.what.order)
               ? OrderOutcome(LeaderChanged{.leader = core.config().self.id, .term = core.term().value()})
               : OrderOutcome(MembersChanged{core.commit_index()});
  }
  if (const auto* hand_over = std::get_if<raft::HandOver>(&**answer)) {
    ordered.next_leader = hand_over->to;
  }
  ordered.change = carry_out(**answer);
  return std::nullopt;
}

std::map<base::NodeId, std::string> MemberKeeper::guests() const {
  std::map<base::NodeId, std::string> guests;
  for (const Ordered& ordered : orders_) {
    if (const auto* add = std::get_if<AddNode>(&ordered.what.order); add != nullptr && !ordered.change) {
      guests[add->id] = add->peer_address;
    }
  }
  if (log_.core().role() == raft::Role::leader) {
    for (const auto& [id, stranger] : strangers_) {
      if (!has_live_member(id)) {
        guests[id] = stranger.hello.peer_address;
      }
    }
  }
  return guests;
}

std::vector<Hello> MemberKeeper::taken_in() const {
  std::vector<Hello> hellos;
  for (const auto& [id, newcomer] : newcomers_) {
    if (raft::is_member(log_.core().configuration(), newcomer.hello.self)) {
      hellos.push_back(newcomer.hello);
    }
  }
  return hellos;
}

void MemberKeeper::stop() {
  for (Ordered& ordered : std::exchange(orders_, {})) {
    const bool is_begun = ordered.change || ordered.next_leader;
    ordered.what.done(is_begun ? OrderOutcome(OrderUnknown{})
                               : OrderOutcome(OrderRefused{.why = OrderRefusal::not_leader}));
  }
}

}  // namespace parley::node
