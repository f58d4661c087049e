#include "node/core/core_loop.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/ensure.h"
#include "node/log/timestamped_entry.h"
#include "raft/codec.h"
#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kAnnounceCheck{1000};
constexpr std::chrono::milliseconds kAnnounceCheckYoung{250};  // Until all voters have announced themselves.
// The deadline is short, so that an announcement that found no leader is retried soon. The web app cannot
// fail over to a node whose addresses are unknown. A duplicate announcement is harmless.
constexpr std::chrono::seconds kAnnounceDeadline{2};
constexpr std::chrono::milliseconds kPleaEvery{500};
constexpr std::chrono::milliseconds kRelayAddressesEvery{500};
constexpr const char* kBeginsAnew = "This node has lost a part of its log, and begins anew; try another one.";
// Limits the backlog that a follower must apply if it becomes leader to a few milliseconds of work.
constexpr std::size_t kMostAppliedLater = 256;
constexpr std::chrono::milliseconds kLongestAppliedLater{40};
constexpr std::chrono::hours kSilentCountAsUpgraded{1};
constexpr std::int64_t kMostTimeUnstamped_ms = std::int64_t{60} * 60 * 1000;

}  // namespace

CoreLoop::CoreLoop(raft::Core core, std::optional<raft::Founding> founding, chat::Stamp last_stamp,
                   CoreLoopOptions options, CorePorts& ports, Admission& admission,
                   const ApplyProgress& progress, std::shared_ptr<Places> writes_under_way, SteadyTime now)
    : options_(std::move(options)),
      self_(core.config().self),
      started_at_(now),
      ports_(ports),
      admission_(admission),
      progress_(progress),
      writes_under_way_(std::move(writes_under_way)),
      now_(now),
      log_(std::move(core), options_.tick, *this),
      clock_(last_stamp),
      writes_(
          log_, clock_,
          [this](base::NodeId to, PeerMessage message) { return ports_.send(to, std::move(message)); },
          options_.writes, options_.first_forward_id, now),
      reads_(log_, options_.reads, now),
      calls_([this](base::NodeId to, PeerMessage message) { return ports_.send(to, std::move(message)); },
             [this](const raft::Member& origin, ForwardCall& forward) {
               return ports_.serve_call(origin, forward);
             },
             options_.calls, options_.first_forward_id, now),
      founder_(self_, options_.listed, founding, options_.former_members),
      addresses_(self_.id, options_.listed, options_.join),
      state_(log_, ports_, progress_, options_.retention, options_.state_file, options_.first_forward_id),
      member_keeper_(
          log_, [this](base::NodeId to, PeerMessage message) { return ports_.send(to, std::move(message)); },
          options_.priority, options_.stewardship),
      memory_(log_, options_.stored_places,
              [this](const std::vector<raft::StoredPlace>& places) { return ports_.remember(places); }),
      comparison_(
          log_, common_command_,
          [this](base::NodeId to, PeerMessage message) { return ports_.send(to, std::move(message)); },
          [this](const raft::Member& member) { return is_heard(member.id); }, now),
      founding_(std::move(founding)),
      members_(log_.core().configuration()),
      next_tick_(now),
      next_announce_(now),
      next_publish_(now) {
  clock_.own_wall(ports_.wall_unix_ms(), now);
  comparison_.begins_after(base::Position(progress_.applied.load(std::memory_order_acquire)));
  if (founder_.has_state()) {
    admission_.set_members(members_);
    ports_.founded(*founding_);
    log_.campaign_if_alone();
  }
  publish_status(true);
}

SteadyTime CoreLoop::next_wakeup() const {
  SteadyTime next = next_tick_;
  if (const auto wanted = log_.next_wakeup()) {
    next = std::min(next, *wanted);
  }
  if (const auto latest = batch_pace_.latest()) {
    next = std::min(next, *latest);
  }
  return next;
}

// Submits the waiting writes if group commit allows it. A follower forwards its writes in the same frame as
// its acknowledgement of the previous batch, so they reach the leader in time for the next batch.
void CoreLoop::release_gathered() {
  if (!batch_pace_.lets_go({.writes = gathered_.size(),
                            .is_batch_under_way = log_.has_batch_under_way(),
                            .is_leader = status_.is_leader},
                           now_)) {
    return;
  }
  tell_writes_of_room();
  for (Gathered& gathered : std::exchange(gathered_, {})) {
    if (auto* write = std::get_if<PendingWritePtr>(&gathered)) {
      writes_.submit(std::move(*write), now_);
    } else {
      const auto& [origin, forward] = std::get<GatheredForward>(gathered);
      writes_.on_forward(origin, forward, now_);
    }
  }
}

void CoreLoop::turn(std::deque<CoreEvent> events, SteadyTime now) {
  now_ = now;
  boot_now_ = ports_.boot_time();
  for (CoreEvent& event : events) {
    std::visit([this](auto& what) { this->on(what); }, event);
  }
  if (now_ >= next_tick_) {
    next_tick_ = now_ + options_.tick;
    tick();
  }
  release_gathered();
  reads_.ask(now_, boot_now_);
  log_.applied(base::Position(progress_.applied.load(std::memory_order_acquire)));
  log_.more_is_coming(!gathered_.empty());
  take_output();
  founded();
  offer_work();
  ports_.flush();
  publish_status(false);
}

// ---- Events ----

// A node whose log was rolled back no longer takes part in Raft, so requests fail instead of waiting for a
// leader.
void CoreLoop::on(PendingWritePtr& write) {
  if (memory_.has_lost()) {
    fail(*write, base::NodeTrouble::shutting_down, kBeginsAnew);
    return;
  }
  gathered_.emplace_back(std::move(write));
}

void CoreLoop::on(PendingRead& read) {
  if (!apply_trouble_.why.empty()) {
    fail(read, base::NodeTrouble::state_failed,
         "This node cannot apply what is committed: " + apply_trouble_.why);
    return;
  }
  if (memory_.has_lost()) {
    fail(read, base::NodeTrouble::shutting_down, kBeginsAnew);
    return;
  }
  reads_.submit(std::move(read));
}

void CoreLoop::on(PendingCallPtr& call) {
  if (memory_.has_lost()) {
    fail(*call, base::NodeTrouble::shutting_down, kBeginsAnew);
    return;
  }
  calls_.submit(std::move(call), now_);
}

void CoreLoop::on(PeerSaid& said) {
  heard_at_[said.from.id] = now_;
  for (PeerMessage& message : said.messages) {
    on_message(said.from, message);
  }
  // A leader that has stepped down relays addresses like any follower. That must not delay the election.
  if (said.messages.size() != 1 || !std::holds_alternative<PeersStored>(said.messages.front())) {
    log_.heard(said.from);
  }
}

void CoreLoop::on_message(const raft::Member& from, PeerMessage& message) {
  if (auto* raft_message = std::get_if<RaftMessage>(&message)) {
    if (!raft::is_member(members_, from)) {
      // The peer connected before it was removed from the cluster.
      member_keeper_.heard_stranger(from, now_);
    }
    on_raft(from, *raft_message);
  } else if (auto* forward = std::get_if<ForwardWrite>(&message)) {
    gathered_.emplace_back(GatheredForward{from, std::move(*forward)});
  } else if (auto* reply = std::get_if<ForwardReply>(&message)) {
    writes_.on_reply(from, std::move(*reply));
  } else if (auto* call = std::get_if<ForwardCall>(&message)) {
    calls_.on_forward(from, std::move(*call));
  } else if (auto* answer = std::get_if<CallReply>(&message)) {
    calls_.on_reply(from, std::move(*answer), now_);
  } else if (const auto* request = std::get_if<SnapshotRequest>(&message)) {
    state_.on_request(from, *request, now_);
  } else if (auto* piece = std::get_if<SnapshotPiece>(&message)) {
    state_.on_piece(from, std::move(*piece), now_);
  } else if (const auto* join = std::get_if<JoinRequest>(&message)) {
    heard_newcomer(join->of, HeardFrom::another);
  } else if (const auto* news = std::get_if<PeersStored>(&message)) {
    memory_.hear(*news);
    addresses_.relayed(news->addresses, members_);
  } else if (const auto* report = std::get_if<StateReport>(&message)) {
    comparison_.on_report(from, *report, now_);
  } else if (const auto* removal = std::get_if<Removal>(&message)) {
    on_standing(from, *removal);
  } else if (auto* offer = std::get_if<FoundingOffer>(&message)) {
    if (log_.core().last_index().is_none() && founder_.takes(offer->founding)) {
      founding_ = std::move(offer->founding);
      log_.found(*founding_);
    }
  }
}

void CoreLoop::on_standing(const raft::Member& from, const Removal& said) {
  look_for_removal();  // This node's own log may have committed the removal in this iteration.
  if (!founding_ || is_removed_) {
    return;
  }
  const Standing standing = member_keeper_.on_removal(from, said, now_);
  if (standing == Standing::removed) {
    was_removed();
  } else if (standing == Standing::may_begin_anew && memory_.has_lost() &&
             !std::exchange(begins_anew_, true)) {
    ports_.begin_anew();
    publish_status(true);
  }
}

// Periodically tells all peers that this node's log was rolled back. Only the leader replies (rule 14).
void CoreLoop::ask_to_begin_anew() {
  if (!memory_.has_lost() || begins_anew_ || now_ < next_plea_) {
    return;
  }
  next_plea_ = now_ + kPleaEvery;
  for (const auto& [id, member] : links_) {
    // The next report replaces a lost message.
    [[maybe_unused]] const bool sent = ports_.send(id, Removal{.word = Removal::Word::i_have_lost_some});
  }
}

void CoreLoop::note_stamps(const std::vector<raft::Entry>& entries) {
  for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
    if (entry->kind != raft::EntryKind::command) {
      continue;
    }
    if (const auto stamped = read_stamped_entry(entry->data.view())) {
      clock_.saw(stamped->stamp);
    }
    return;
  }
}

void CoreLoop::on_raft(const raft::Member& from, const RaftMessage& message) {
  // Drop a message whose sender differs from the member in the connection's Hello.
  if (message.message.from != from) {
    return;
  }
  if (const auto* append = std::get_if<raft::AppendRequest>(&message.message.body)) {
    // A new member without data can also receive entry 1 through normal replication.
    if (!founding_ && !append->entries.empty() && append->entries.front().kind == raft::EntryKind::founding) {
      auto founding = raft::decode_founding(append->entries.front().data.view());
      // The leader replicates only to members, so this incarnation belongs to the leader's cluster.
      if (!founding || !founder_.may_join()) {
        return;
      }
      founding_ = std::move(*founding);
    }
  }
  if (auto heard = memory_.hear(message); !heard.may_pass) {
    if (heard.refusal) {
      send(std::move(*heard.refusal));
    }
    return;
  }
  log_.step(message.message);
  const auto leader = log_.core().leader();
  const bool is_answer = std::holds_alternative<raft::HeartbeatResponse>(message.message.body);
  if (is_answer || std::holds_alternative<raft::HeartbeatRequest>(message.message.body)) {
    // A follower reports its own free space. The leader reports the level of the majority.
    is_answer ? room_.heard(from, message.room) : room_.told(message.room);
  }
  if (is_answer) {
    member_keeper_.is_sound(from.id, message.room < Space::little && !message.is_unfit);
  }
  if (leader && *leader == from) {
    leadership_.heard_leader(now_);
  }
  if (std::holds_alternative<raft::HeartbeatResponse>(message.message.body)) {
    member_keeper_.heard_fitness(from.id, !message.is_unfit);
  }
  if (message.wall_unix_ms == 0) {
    return;
  }
  if (is_answer) {
    clock_.voter_wall(from.id, message.wall_unix_ms, now_);
  } else if (leader && *leader == from) {
    clock_.leader_wall(message.wall_unix_ms, now_);
  }
}

void CoreLoop::on(HelloHeard& heard) {
  if (heard.is_admitted) {
    common_command_.heard(heard.hello);
    addresses_.heard(heard.hello);
    member_keeper_.heard(heard.hello, addresses_.find_logged(heard.hello.self.id) != nullptr,
                         HeardFrom::itself, now_);
  } else if (asks_to_join(heard.hello)) {
    heard_newcomer(heard.hello, HeardFrom::itself);
  }
  // Report non-members even if they were admitted, because admission accepts every node of this cluster while
  // no leader is known.
  if (founding_ && heard.hello.cluster_id == founding_->cluster_id &&
      !raft::is_member(members_, heard.hello.self)) {
    member_keeper_.heard_stranger(heard.hello, now_);
  }
  founder_.heard(heard.hello);
}

// The address is recorded only once the candidate is a member. Until then, its id may belong to another node.
void CoreLoop::heard_newcomer(const Hello& hello, HeardFrom whom) {
  if (raft::is_member(log_.core().configuration(), hello.self)) {
    addresses_.heard(hello);
  }
  member_keeper_.heard(hello, false, whom, now_);
}

// Returns true if the Hello comes from a node without data that was started with `--join`, was added by an
// operator, or is a member that lost its log. A node that is bootstrapping a different cluster and has
// dialled a wrong address does not qualify.
bool CoreLoop::asks_to_join(const Hello& hello) const {
  if (hello.has_state() || !founder_.has_state()) {
    return false;
  }
  // An empty node with a voter's id but another address may be misconfigured, while the voter is just
  // restarting.
  const bool is_voters_id = std::ranges::find(log_.core().configuration().voters, hello.self.id,
                                              &raft::Member::id) != log_.core().configuration().voters.end();
  const chat::NodeAddresses* const known = addresses_.find_logged(hello.self.id);
  if (is_voters_id && known != nullptr && known->peer_address != hello.peer_address) {
    return false;
  }
  const ListedNode self{self_.id, options_.addresses.peer_address};
  // Recognize a wiped member by its address, because all nodes in its `--cluster` list may have been
  // replaced.
  const bool is_where_a_member_was =
      std::ranges::any_of(raft::all_members(log_.core().configuration()),
                          [&](const raft::Member& member) { return member.id == hello.self.id; }) &&
      addresses_.peer_address(hello.self.id) == hello.peer_address;
  return is_where_a_member_was || hello.founders.empty() || hello.founders == options_.listed ||
         std::ranges::find(hello.founders, self) != hello.founders.end() ||
         member_keeper_.guests().contains(hello.self.id);
}

void CoreLoop::on(LinkUp& up) {
  links_.insert_or_assign(up.peer.id, up.peer);
  if (member_keeper_.speaks_newest_protocol(up.peer.id)) {
    // If this message is lost, so is the link, and the next link sends the message again.
    [[maybe_unused]] const bool sent = ports_.send(up.peer.id, memory_.news());
  }
  founder_.accepted_by(up.peer);
  writes_.on_link_up(now_);
  calls_.on_link_up(now_);
}

void CoreLoop::on(LinkDown& down) {
  const auto link = links_.find(down.peer.id);
  if (link != links_.end() && link->second == down.peer) {
    links_.erase(link);
  }
  founder_.lost(down.peer);
  // Start an early election only if this node's own link closed and the immediate reconnect failed (rule 10).
  if (down.why == LinkLoss::closed) {
    log_.connection_lost(down.peer, member_keeper_.candidacies(), now_);
  }
  writes_.on_link_down(down.peer, now_);
  calls_.on_link_down(down.peer, now_);
}

void CoreLoop::on(Refused& refused) {
  member_keeper_.refused_by(refused.by);
  founder_.refused_by(refused.by, std::move(refused.reason));
}

void CoreLoop::on(Persisted& persisted) { log_.persisted(persisted.batch_number); }

void CoreLoop::on(Fetched& fetched) { log_.fetched(fetched.request, std::move(fetched.entries)); }

void CoreLoop::on(GivenBack& given_back) {
  for (PendingWritePtr& write : given_back.writes) {
    writes_.submit(std::move(write), now_);
  }
  for (const RemoteWriter& origin : given_back.remote) {
    // If the reply is lost, the origin resends the write.
    [[maybe_unused]] const bool sent = ports_.send(
        origin.origin.id, ForwardReply{.forward_id = origin.forward_id, .answer = ForwardFailure::lost});
  }
}

void CoreLoop::on(CannotApply& cannot) {
  apply_trouble_ = std::move(cannot.trouble);
  state_.on_trouble(apply_trouble_);
  log_.may_lead(apply_trouble_.why.empty() && !is_stopping_);
  calls_.may_serve(apply_trouble_.why.empty() && !is_stopping_);
  // Give up leadership now. Otherwise this node would propose the writes that the applier returns again.
  member_keeper_.look_at_fitness();
}

void CoreLoop::on(PendingOrder& order) {
  if (std::holds_alternative<VerifyStates>(order.order)) {
    comparison_.order(std::move(order), now_);
  } else {
    member_keeper_.order(std::move(order), now_);
  }
}

void CoreLoop::on(StateCopied& copied) {
  if (!copied.why.empty()) {
    spdlog::warn("node {}: its state was not copied for another node: {}", self_.id.value(), copied.why);
  }
  if (founding_) {
    state_.on_copied(copied, *founding_, now_);
  }
}

void CoreLoop::on(StatePlaced& placed) {
  if (!founding_) {
    founding_ = placed.what.point.founding;
  }
  if (!state_.on_placed(placed)) {
    return;
  }
  // The snapshot already includes these entries, so they yield no results. Their writers must retry.
  GivenBack covered;
  for (ApplyItem& item : std::exchange(unoffered_.items, {})) {
    if (auto* write = std::get_if<PendingWritePtr>(&item.writer)) {
      covered.writes.push_back(std::move(*write));
    } else if (const auto* origin = std::get_if<RemoteWriter>(&item.writer)) {
      covered.remote.push_back(*origin);
    }
  }
  on(covered);
}

void CoreLoop::on(TakingFailed& failed) {
  spdlog::warn("node {}: the state of another node was not taken: {}", self_.id.value(), failed.why);
  state_.on_failed(now_);
}

void CoreLoop::on(PrepareStop&) {
  is_stopping_ = true;
  log_.may_lead(false);
  calls_.may_serve(false);
  member_keeper_.look_at_fitness();
}

void CoreLoop::on(NodesKnown& known) {
  for (const chat::NodeAddresses& node : known.nodes) {
    member_keeper_.announced(node.node);
  }
  addresses_.logged(std::move(known.nodes));
  announce();
}

// ---- Periodic work ----

void CoreLoop::tick() {
  clock_.own_wall(ports_.wall_unix_ms(), now_);
  log_.tick();
  if (const auto leader = log_.silent_leader()) {
    log_.connection_lost(*leader, member_keeper_.candidacies(), now_);
  }
  member_keeper_.tick(now_);
  memory_.tick(now_);
  ask_to_begin_anew();
  if (status_.is_leader && log_.core().lease_holds()) {
    leadership_.heard_leader(now_);
  }
  writes_.tick(now_);
  reads_.tick(now_, boot_now_);
  calls_.tick(now_);
  found();
  for (const raft::Member& peer : founder_.take_offers()) {
    // If the offer is lost in transit, the peer's next Hello triggers another.
    if (!ports_.send(peer.id, FoundingOffer{*founding_})) {
      founder_.not_offered(peer);
    }
  }
  if (log_.core().configuration() != members_) {
    members_ = log_.core().configuration();
    next_publish_ = now_;  // Uploads must see the new voters before any later entry is applied.
    admission_.set_members(members_);
    for (const Hello& hello : member_keeper_.taken_in()) {
      addresses_.heard(hello);
    }
  }
  look_for_removal();
  redial();
  relay_addresses();
  mind_room();
  const auto leader = log_.core().leader();
  state_.tick(founder_.has_state() ? founding_ : std::nullopt, may_compact(),
              leader && member_keeper_.speaks_newest_protocol(leader->id), now_);
  comparison_.begins_after(state_.taken());
  comparison_.tick(status_.is_leader ? clock_.cluster_time_ms(now_) : clock_.stamped_ms(), now_);
  if (const auto wrong = comparison_.is_wrong(); wrong && ports_.give_up_state(*wrong)) {
    comparison_.gave_up(*wrong);
  }
  keep_house();
}

void CoreLoop::mind_room() {
  // On the leader, the level that it computes replaces the level that the previous leader sent.
  room_.told(room_.of_majority(log_.core()));
  tell_writes_of_room();
  state_.room_is(room_.own());
  member_keeper_.is_sound(self_.id, room_.own() < Space::little && !apply_trouble_.needs_state);
}

// Also runs before each batch, so that writes are refused whenever the status reports full disks.
void CoreLoop::tell_writes_of_room() {
  std::string why = room_.why_refused(log_.core());
  const Space room = why.empty() ? Space::plenty : room_.of_majority(log_.core());
  writes_.room_is(room, std::move(why));
}

// Detects the removal of this node from its own log. A node that was offline gets a RemovalMessage instead.
void CoreLoop::look_for_removal() {
  const bool is_member = raft::is_member(log_.core().configuration_at(log_.core().commit_index()), self_);
  if (std::exchange(is_member_, is_member) && !is_member) {
    was_removed();
  }
}

void CoreLoop::was_removed() {
  if (!std::exchange(is_removed_, true)) {
    ports_.removed();
    log_.may_lead(false);
    publish_status(true);
  }
}

// Releases before peer protocol 1 can neither read a compacted log nor receive a snapshot, and an operator
// may roll back until the last node is upgraded. So the first compaction waits until all members support the
// protocol. A member that has sent no Hello is assumed to be upgraded after kAssumeUpgradedAfter.
bool CoreLoop::may_compact() const {
  // A compaction point at entry 1 does not count. A complete log uses it to name a state file that came from
  // elsewhere.
  const bool was_compacted = log_.core().compaction().index > raft::Index(1);
  return founder_.has_state() &&
         (was_compacted || common_command_.all_speak(kPeerProtocol, log_.core().configuration(), self_,
                                                     now_ - started_at_ >= kSilentCountAsUpgraded));
}

void CoreLoop::redial() {
  const auto leader = log_.core().leader();
  // A joining node has not reached the entry that added it, so it may not know other members either.
  admission_.may_be_behind(!leader || !raft::is_member(members_, *leader) ||
                           !raft::is_member(members_, self_));
  auto peers = addresses_.peers(members_, leader, founder_.has_state());
  std::set<base::NodeId> guests;
  for (const auto& [id, address] : member_keeper_.guests()) {
    guests.insert(id);
    if (std::ranges::find(peers, id, &PeerAddresses::id) == peers.end()) {
      peers.push_back({id, {address}});
    }
  }
  if (guests != guests_) {
    guests_ = guests;
    admission_.set_guests(std::move(guests));
  }
  if (peers != peers_) {
    peers_ = peers;
    ports_.set_peers(std::move(peers));
  }
}

// Sends the members' addresses to the other followers. The leader neither sends nor receives them, because a
// node that reaches the leader learns all addresses from the log.
void CoreLoop::relay_addresses() {
  if (now_ < next_relay_ || status_.is_leader || !founder_.has_state()) {
    return;
  }
  next_relay_ = now_ + kRelayAddressesEvery;
  const PeersStored news{.places = {}, .addresses = addresses_.to_relay(links_, members_)};
  for (const auto& [id, member] : links_) {
    if (member != status_.leader && member_keeper_.speaks_newest_protocol(id)) {
      [[maybe_unused]] const bool sent = ports_.send(id, news);  // The next round replaces a lost message.
    }
  }
}

void CoreLoop::found() {
  const bool is_alone = options_.listed.size() == 1;
  if (founding_ || options_.only_joins || (is_alone && now_ - started_at_ < options_.founds_alone_after)) {
    return;
  }
  if (auto founding = founder_.decide(ports_.make_secrets())) {
    founding_ = std::move(*founding);
    log_.found(*founding_);
  }
}

// Entry 1 is reported to the rest of the node, and offered to peers, only once it is on disk (rule 1).
void CoreLoop::founded() {
  if (founder_.has_state() || !founding_ || log_.core().stored_index().is_none() ||
      !log_.is_install_stored()) {
    return;
  }
  founder_.stored(*founding_);
  members_ = log_.core().configuration();
  admission_.set_members(members_);
  admission_.joined(founding_->cluster_id);
  ports_.founded(*founding_);
  log_.campaign_if_alone();
  take_output();
}

// A Tick is due when something has expired. It is also due when something will expire and much cluster time
// has passed since the last entry. A change of leader loses that time, so in an idle cluster with occasional
// elections nothing would ever expire.
bool CoreLoop::is_tick_due() const {
  const std::int64_t next_expiry_ms = progress_.next_expiry_ms.load(std::memory_order_relaxed);
  return next_expiry_ms <= clock_.cluster_time_ms(now_) ||
         (next_expiry_ms != INT64_MAX && clock_.unstamped_ms(now_) >= kMostTimeUnstamped_ms);
}

// Checks the announced addresses. On the leader, also proposes the next maintenance command (RaiseFormat,
// Sweep, Tick or CompareStates). Only one is in flight at a time, and MaintenanceThrottle limits their rate
// (rule 9).
void CoreLoop::keep_house() {
  if (founder_.has_state() && now_ >= next_announce_) {
    const bool knows_all = std::ranges::all_of(members_.voters, [this](const raft::Member& member) {
      return addresses_.find_logged(member.id) != nullptr;
    });
    next_announce_ = now_ + (knows_all ? kAnnounceCheck : kAnnounceCheckYoung);
    ports_.ask_nodes();
  }
  const bool is_done = !housekeeping_ || housekeeping_->term != status_.term ||
                       progress_.applied.load(std::memory_order_acquire) >= housekeeping_->position.value();
  if (!status_.is_leader || !is_done) {
    return;
  }
  housekeeping_.reset();
  const bool is_idle = writes_.is_idle() && gathered_.empty();
  if (!log_.status().can_commit || !apply_trouble_.why.empty() || !pace_.is_time(is_idle, now_)) {
    return;
  }
  // Raise the state format once all members support the newest one (rule 19). A state in the first format is
  // skipped, because it has no rooms or files, and its next account command raises it.
  const chat::StateFormat format = progress_.format.load(std::memory_order_relaxed);
  if (format > chat::StateFormat::first && format < chat::kNewestStateFormat &&
      common_command_.of(log_.core().configuration(), self_, 0) >=
          chat::newest_command_of(chat::kNewestStateFormat)) {
    housekeeping_ = writes_.propose_housekeeping(chat::encode(chat::RaiseFormat{}), now_);
  } else if (progress_.has_sweep_work.load(std::memory_order_relaxed)) {
    housekeeping_ = writes_.propose_housekeeping(chat::encode(chat::Sweep{}), now_);
  } else if (is_tick_due()) {
    housekeeping_ = writes_.propose_housekeeping(chat::encode(chat::Tick{}), now_);
  } else if (comparison_.is_due(now_)) {
    housekeeping_ = writes_.propose_housekeeping(chat::encode(chat::CompareStates{}), now_);
    if (housekeeping_) {
      comparison_.proposed(*housekeeping_);
    }
  }
  if (housekeeping_) {
    pace_.proposed(now_);
  }
}

void CoreLoop::announce() {
  const chat::NodeAddresses* known = addresses_.find_logged(self_.id);
  const chat::AnnounceNode& own = options_.addresses;
  const bool is_known =
      known != nullptr && known->incarnation == own.incarnation && known->peer_address == own.peer_address &&
      known->client_address == own.client_address && known->http_address == own.http_address;
  if (is_known || now_ < announced_until_ || is_stopping_) {
    return;
  }
  auto place = Place::take(writes_under_way_);
  if (!place) {
    return;
  }
  auto write = std::make_unique<PendingWrite>();
  write->command = base::Payload(chat::encode(own));
  write->deadline = now_ + kAnnounceDeadline;
  write->place = std::move(*place);
  // The result is ignored. The next check reads the state again, and retries if the deadline has passed.
  write->done = [](const base::Result<chat::CommandResult>&) {};
  announced_until_ = write->deadline;
  writes_.submit(std::move(write), now_);
}

// ---- Output ----

void CoreLoop::send(raft::Message message) {
  RaftMessage out{.message = std::move(message)};
  if (std::holds_alternative<raft::HeartbeatResponse>(out.message.body)) {
    out.wall_unix_ms = ports_.wall_unix_ms();
    out.is_unfit = !log_.why_not_leading().empty() || apply_trouble_.needs_state;
    out.room = room_.own();
  } else if (std::holds_alternative<raft::HeartbeatRequest>(out.message.body)) {
    out.wall_unix_ms = clock_.wall_unix_ms(now_, true);
    out.room = room_.of_majority(log_.core());
  }
  if (!memory_.attach(out)) {
    return;
  }
  const base::NodeId to = out.message.to.id;
  // Raft tolerates lost messages.
  [[maybe_unused]] const bool sent = ports_.send(to, std::move(out));
}

// The clock observes a timestamp only when its entry goes into the log. A refused proposal, or an entry from
// a stale leader, must not count as logged time.
bool CoreLoop::store(raft::StorageBatch& batch) {
  note_stamps(batch.entries);
  return ports_.store(batch);
}

void CoreLoop::take_output() {
  bool is_settled = false;
  while (!is_settled) {
    LogOutput output = log_.take_output(now_);
    // A status change can release waiting requests, which produces more output. Handle it in this iteration.
    is_settled = !output.status_changed;
    if (output.status_changed) {
      on_status();
    }
    for (ApplyItem& item : writes_.claim(std::move(output.committed))) {
      is_awaited_ = is_awaited_ || !std::holds_alternative<std::monostate>(item.writer);
      unoffered_.items.push_back(std::move(item));
    }
    std::ranges::move(reads_.on_answers(output.barriers), std::back_inserter(unoffered_.ready));
    if (log_.snapshot_wanted()) {
      state_.want(*log_.snapshot_wanted(), now_);
    }
  }
}

void CoreLoop::on_status() {
  const LogStatus before = std::exchange(status_, log_.status());
  if (status_.is_leader && (!before.is_leader || status_.term != before.term)) {
    clock_.saw({.cluster_time_ms = progress_.cluster_time_ms.load(std::memory_order_relaxed),
                .wall_unix_ms = progress_.wall_unix_ms.load(std::memory_order_relaxed)});
    clock_.became_leader(now_);
    room_.begins_to_lead();
    member_keeper_.begins_to_lead();
  }
  leadership_.on_status(status_, ports_.wall_unix_ms(), now_);
  tell_writes_of_room();
  writes_.on_status(status_, now_);
  reads_.on_status(status_, now_);
  calls_.on_status(status_, now_);
  reads_.ask(now_, boot_now_);
  publish_status(true);
}

// A follower may delay applying entries while no writer, read or watch needs them. Larger batches cost less.
bool CoreLoop::may_apply_later() const {
  const bool follows = status_.leader && !status_.is_leader && !status_.is_candidate;
  return follows && !is_awaited_ && unoffered_.ready.empty() && !unoffered_.change &&
         unoffered_.items.size() < kMostAppliedLater && now_ - offered_at_ < kLongestAppliedLater &&
         !ports_.is_watched();
}

void CoreLoop::offer_work() {
  if (state_.is_switching()) {
    return;
  }
  if (auto change = state_.take_change()) {
    unoffered_.change = std::move(change);
  }
  if ((unoffered_.items.empty() && unoffered_.ready.empty() && !unoffered_.change) || may_apply_later()) {
    return;
  }
  if (ports_.apply(unoffered_)) {
    unoffered_ = {};
    is_awaited_ = false;
    offered_at_ = now_;
  }
}

void CoreLoop::stop() {
  for (Gathered& gathered : std::exchange(gathered_, {})) {
    if (auto* write = std::get_if<PendingWritePtr>(&gathered)) {
      fail(**write, base::NodeTrouble::shutting_down, "This node is shutting down.");
    }
  }
  writes_.stop();
  reads_.stop();
  calls_.stop();
  member_keeper_.stop();
  comparison_.stop();
  for (ReadyReads& group : unoffered_.ready) {
    for (PendingRead& read : group.reads) {
      fail(read, base::NodeTrouble::shutting_down, "This node is shutting down.");
    }
  }
  for (ApplyItem& item : unoffered_.items) {
    if (auto* write = std::get_if<PendingWritePtr>(&item.writer)) {
      fail(**write, base::NodeTrouble::shutting_down, "This node is shutting down.");
    }
  }
  unoffered_ = {};
}

}  // namespace parley::node
