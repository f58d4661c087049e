#include "node/core_loop.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/ensure.h"
#include "node/stamped_entry.h"
#include "raft/codec.h"
#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kAnnounceCheck{1000};
constexpr std::chrono::milliseconds kAnnounceCheckYoung{250};  // while not all members are known
// Short: one that found no leader is tried again soon, and a node whose addresses nobody knows serves a page
// that cannot move on. Announced twice is announced once.
constexpr std::chrono::seconds kAnnounceDeadline{2};
constexpr std::chrono::milliseconds kPleaEvery{500};
constexpr std::chrono::milliseconds kRelayAddressesEvery{500};
constexpr const char* kBeginsAnew = "This node has lost a part of its log, and begins anew; try another one.";
// What a new leader may have to apply before it answers: a few milliseconds' work.
constexpr std::size_t kMostAppliedLater = 256;
constexpr std::chrono::milliseconds kLongestAppliedLater{40};
constexpr std::chrono::hours kSilentCountAsUpgraded{1};
constexpr std::int64_t kMostTimeUnstamped_ms = std::int64_t{60} * 60 * 1000;  // of cluster time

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

// A follower sends its clients' writes with its answer to the batch, in the same frame, so that they are with
// the leader when that begins the next one.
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

// ---- events ----

// Whoever waits here for a leader waits for nothing once this node has lost some of its log.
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
      // Its connection is older than its removal.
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
  look_for_removal();  // its own log may have told it in this turn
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

// Whoever leads answers.
void CoreLoop::ask_to_begin_anew() {
  if (!memory_.has_lost() || begins_anew_ || now_ < next_plea_) {
    return;
  }
  next_plea_ = now_ + kPleaEvery;
  for (const auto& [id, member] : links_) {
    // Lost, it is said again.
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
  // The connection is bound to who said Hello on it.
  if (message.message.from != from) {
    return;
  }
  if (const auto* append = std::get_if<raft::AppendRequest>(&message.message.body)) {
    // A node without state that is named by the cluster may get entry 1 as any other.
    if (!founding_ && !append->entries.empty() && append->entries.front().kind == raft::EntryKind::founding) {
      auto founding = raft::decode_founding(append->entries.front().data.view());
      // Whoever leads and sends it has this node, in this life, among its members.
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
    // A node speaks for itself, and whoever leads for the majority.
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
  // Admitted or not: while no leader is known, whoever has the cluster's state is.
  if (founding_ && heard.hello.cluster_id == founding_->cluster_id &&
      !raft::is_member(members_, heard.hello.self)) {
    member_keeper_.heard_stranger(heard.hello, now_);
  }
  founder_.heard(heard.hello);
}

// Until it is taken in, another node may be reached under its id.
void CoreLoop::heard_newcomer(const Hello& hello, HeardFrom whom) {
  if (raft::is_member(log_.core().configuration(), hello.self)) {
    addresses_.heard(hello);
  }
  member_keeper_.heard(hello, false, whom, now_);
}

// It was told to join, it was invited, or it is a member of this cluster that has lost its log. Not one that
// is to found another cluster, and dials a wrong address.
bool CoreLoop::asks_to_join(const Hello& hello) const {
  if (hello.has_state() || !founder_.has_state()) {
    return false;
  }
  // From elsewhere an empty node with a voter's id may be a slip, while the voter only starts again.
  const bool is_voters_id = std::ranges::find(log_.core().configuration().voters, hello.self.id,
                                              &raft::Member::id) != log_.core().configuration().voters.end();
  const chat::NodeAddresses* const known = addresses_.find_logged(hello.self.id);
  if (is_voters_id && known != nullptr && known->peer_address != hello.peer_address) {
    return false;
  }
  const ListedNode self{self_.id, options_.addresses.peer_address};
  // Those that its list names may all have been replaced since.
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
    // Lost with the link, which then is made anew.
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
  // Rule 10: only this node's own connection counts, and only if nobody answered at once.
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
    // Lost if there is no link: the origin asks again.
    [[maybe_unused]] const bool sent = ports_.send(
        origin.origin.id, ForwardReply{.forward_id = origin.forward_id, .answer = ForwardFailure::lost});
  }
}

void CoreLoop::on(CannotApply& cannot) {
  apply_trouble_ = std::move(cannot.trouble);
  state_.on_trouble(apply_trouble_);
  log_.may_lead(apply_trouble_.why.empty() && !is_stopping_);
  calls_.may_serve(apply_trouble_.why.empty() && !is_stopping_);
  // At once: what apply gives back would be proposed here again.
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
  // The new state has them: who waits for the result of one asks again.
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

// ---- time ----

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
    // Offered again with the peer's next Hello, if this is lost on its way.
    if (!ports_.send(peer.id, FoundingOffer{*founding_})) {
      founder_.not_offered(peer);
    }
  }
  if (log_.core().configuration() != members_) {
    members_ = log_.core().configuration();
    next_publish_ = now_;  // uploads must see the new voters before any later entry is applied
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
  // What a leader finds out takes the place of what it was told.
  room_.told(room_.of_majority(log_.core()));
  tell_writes_of_room();
  state_.room_is(room_.own());
  member_keeper_.is_sound(self_.id, room_.own() < Space::little && !apply_trouble_.needs_state);
}

// Before each batch: what the status says of full disks holds for the next write.
void CoreLoop::tell_writes_of_room() {
  std::string why = room_.why_refused(log_.core());
  const Space room = why.empty() ? Space::plenty : room_.of_majority(log_.core());
  writes_.room_is(room, std::move(why));
}

// By its own log, if it was there when it happened.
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

// The release before cannot read a log that was compacted, nor take a state: until the last node is upgraded
// people may go back to it. A member that is silent is not waited for for ever.
bool CoreLoop::may_compact() const {
  // To begin after entry 1 it needs nobody: that is how a whole log names a state from elsewhere.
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

// The leader takes no part: a node that reaches the leader learns all addresses from the log.
void CoreLoop::relay_addresses() {
  if (now_ < next_relay_ || status_.is_leader || !founder_.has_state()) {
    return;
  }
  next_relay_ = now_ + kRelayAddressesEvery;
  const PeersStored news{.places = {}, .addresses = addresses_.to_relay(links_, members_)};
  for (const auto& [id, member] : links_) {
    if (member != status_.leader && member_keeper_.speaks_newest_protocol(id)) {
      [[maybe_unused]] const bool sent = ports_.send(id, news);  // the next round replaces a lost message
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

// Rule 1: it is told, and offered, only once it is stored.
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

// Something expires; or something will, and time that no entry has kept would be lost with this leader: in a
// quiet cluster that changes its leader now and then nothing would ever expire.
bool CoreLoop::is_tick_due() const {
  const std::int64_t next_expiry_ms = progress_.next_expiry_ms.load(std::memory_order_relaxed);
  return next_expiry_ms <= clock_.cluster_time_ms(now_) ||
         (next_expiry_ms != INT64_MAX && clock_.unstamped_ms(now_) >= kMostTimeUnstamped_ms);
}

// The leader's own commands: RaiseFormat, Sweep, Tick and CompareStates, one in flight, and only while
// nobody's write waits (rule 9), or house_pace.h says that it is time all the same.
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
  // Rule 19. A state of the first format has no rooms or files, and its next account command raises it.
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
  // What came of it is seen in the state at the next look; the deadline alone decides when to try again.
  write->done = [](const base::Result<chat::CommandResult>&) {};
  announced_until_ = write->deadline;
  writes_.submit(std::move(write), now_);
}

// ---- output ----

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
  // Lost messages are part of the protocol.
  [[maybe_unused]] const bool sent = ports_.send(to, std::move(out));
}

// A stamp counts once its entry is in the log: one that was refused, here or of a stale leader, has kept no
// time.
bool CoreLoop::store(raft::StorageBatch& batch) {
  note_stamps(batch.entries);
  return ports_.store(batch);
}

void CoreLoop::take_output() {
  bool is_settled = false;
  while (!is_settled) {
    LogOutput output = log_.take_output(now_);
    // A new leader takes what waits for it: that gives out more, now and not a tick later.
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

// Nobody waits for the rows of a follower at which nobody reads or watches, and many at once cost it less.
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
