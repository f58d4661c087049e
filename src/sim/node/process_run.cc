#include "sim/node/process_run.h"

#include <fmt/format.h>

#include <optional>
#include <type_traits>

#include "chat/commands/command.h"
#include "node/requests/read_barrier.h"
#include "raft/codec.h"
#include "raft/diagnostics/describe.h"
#include "raft/membership.h"

namespace parley::sim {
namespace {

constexpr std::chrono::milliseconds kTick{20};
constexpr std::size_t kMostReadBytes = 64UL * 1024;
constexpr Duration kSealAfter{10'000};

bool is_of_election(const raft::Message& message) {
  return std::visit(
      []<class Body>(const Body&) {
        return std::is_same_v<Body, raft::PreVoteRequest> || std::is_same_v<Body, raft::PreVoteResponse> ||
               std::is_same_v<Body, raft::VoteRequest> || std::is_same_v<Body, raft::VoteResponse> ||
               std::is_same_v<Body, raft::TimeoutNow>;
      },
      message.body);
}

std::vector<raft::StorageBatch> batches_of(const std::vector<node::LogJob>& jobs) {
  std::vector<raft::StorageBatch> batches;
  for (const node::LogJob& job : jobs) {
    if (const auto* batch = std::get_if<raft::StorageBatch>(&job)) {
      batches.push_back(*batch);
    }
  }
  return batches;
}

}  // namespace

ShippedNode::Life::Life(ShippedNode& home, node::OpenedFolder folder)
    : home_(home),
      world_(home.world_),
      folder_(std::move(folder)),
      self_{home.id_, folder_.recovered.incarnation},
      process_(home.rng_.next() | 1U),
      cluster_id_(folder_.cluster_id()),
      log_jobs_(folder_.log),
      snapshots_(*home.disk_, home.folder_, home.sqlite_disk_->vfs()),
      state_file_(folder_.state_options),
      admission_(self_, world_.listed, folder_.cluster_id(), {}),
      applier_(std::move(folder_.state), folder_.why_no_state, state_file_, {}, folder_.applied(), *this,
               progress_, freshness_, world_.now()),
      loop_(make_core(), folder_.founding, folder_.last_stamp,
            {.listed = world_.listed,
             .join = world_.join,
             .only_joins = folder_.only_joins,
             .addresses = {.node = self_.id,
                           .incarnation = self_.incarnation,
                           .peer_address = peer_address_of(self_.id),
                           .client_address = "client:1",
                           .http_address = "http:1"},
             .tick = kTick,
             .writes = {},
             .reads = {},
             .calls = {},
             .priority = priority(),
             .stewardship = world_.stewardship,
             .retention = world_.retention,
             .state_file = folder_.state_file,
             .stored_places = folder_.recovered.peers_stored,
             .first_forward_id = home.rng_.next() >> 1U},
            *this, admission_, progress_, std::make_shared<node::Places>(1'000), world_.now()) {}

raft::Core ShippedNode::Life::make_core() {
  raft::FlowConfig flow = world_.flow;
  if (world_.plant == ShippedPlant::endless_queue) {
    flow.max_unapplied_bytes = SIZE_MAX;
  }
  return {raft::Config{.self = self_, .flow = flow, .seed = home_.rng_.next()},
          std::move(folder_.recovered.log), folder_.applied()};
}

node::Hello ShippedNode::Life::hello(const base::ClusterId& cluster_id) const {
  return {.cluster_id = cluster_id,
          .self = self_,
          .peer_address = peer_address_of(self_.id),
          .founders = world_.listed,
          .process = process_,
          .newest_command = chat::kNewestCommand,
          .peer_protocol = node::kPeerProtocol,
          .priority = priority()};
}

void ShippedNode::Life::later(Duration delay, Action action) {
  world_.scheduler.after(delay, [this, alive = std::weak_ptr(alive_), action = std::move(action)]() mutable {
    if (alive.expired()) {
      return;
    }
    if (is_frozen_) {
      backlog_.push_back(std::move(action));
      return;
    }
    action();
    if (home_.is_doomed() && !std::exchange(is_ending_, true)) {
      world_.scheduler.after(Duration(0), [&home = home_, alive = std::weak_ptr(alive_)] {
        if (!alive.expired()) {
          home.die(home.doom_->how);
          home.start_again();
        }
      });
    }
  });
}

void ShippedNode::Life::freeze(Duration span) {
  is_frozen_ = true;
  world_.links.freeze(self_.id, true);
  world_.scheduler.after(span, [this, alive = std::weak_ptr(alive_), freeze = ++freezes_] {
    if (!alive.expired() && freeze == freezes_) {
      thaw();
    }
  });
}

void ShippedNode::Life::thaw() {
  if (!is_frozen_) {
    return;
  }
  is_frozen_ = false;
  world_.links.freeze(self_.id, false);
  for (Action& action : std::exchange(backlog_, {})) {
    action();
  }
}

// ---- The simulated core loop ----

void ShippedNode::Life::post(node::CoreEvent event) {
  inbox_.push_back(std::move(event));
  if (!std::exchange(has_turn_, true)) {
    later(home_.rng_.between(Duration(0), Duration(300)), [this] {
      has_turn_ = false;
      take_turn();
    });
  }
}

void ShippedNode::Life::take_turn() {
  loop_.turn(std::exchange(inbox_, {}), world_.now());
  world_.cores.turned(self_, loop_.core());
  const auto wait = std::chrono::ceil<Duration>(loop_.next_wakeup() - world_.now());
  later(world_.clock.until(wait), [this, turn = ++turns_] {
    if (turn == turns_) {
      take_turn();
    }
  });
}

void ShippedNode::Life::publish(node::NodeStatus status, std::int64_t, node::SteadyTime) {
  if (status.is_leader && (!status_.is_leader || status_.term != status.term)) {
    world_.story.tell_of(self_.id, "leads term {}, its log ends at {}", status.term, status.log_entries);
  } else if (status_.is_leader && !status.is_leader) {
    world_.story.tell_of(self_.id, "leads no more, now in term {}", status.term);
  }
  blobs_.on_status(status, freshness_.age_ms(freshness_.asked_at()));
  status_ = std::move(status);
  if (home_.runs() && home_.status_observer_) {  // The first status is published during construction.
    home_.status_observer_(home_);
  }
}

node::NodeStatus ShippedNode::Life::full_status() const {
  node::NodeStatus status = status_;
  status.as_of.age_ms = freshness_.age_ms(freshness_.asked_at());
  if (world_.plant != ShippedPlant::ready_without_files) {
    blobs_.describe(status);
  }
  return status;
}

void ShippedNode::Life::on_messages(const node::Speaker& from, std::vector<node::PeerMessage> messages) {
  const bool is_deaf = world_.plant == ShippedPlant::deaf_after_restart && home_.lives_ > 1;
  if (!admission_.may_speak(from) || is_deaf) {
    return;
  }
  for (node::PeerMessage& message : messages) {
    if (auto* const blob = std::get_if<blobs::Message>(&message)) {
      blobs_.on_message(from.member.id, std::move(*blob));
    }
  }
  post(node::PeerSaid{from.member, std::move(messages), {}});
}

std::expected<void, std::string> ShippedNode::Life::on_hello(const node::Hello& hello) {
  auto admitted = admission_.check(hello);
  if (admitted) {
    blobs_.on_hello(hello);
  }
  post(node::HelloHeard{hello, admitted.has_value()});
  return admitted;
}

void ShippedNode::Life::founded(const raft::Founding& founding) {
  cluster_id_ = founding.cluster_id;
  if (folder_.only_joins) {
    // A crash may leave the join-only marker on disk. That is harmless, because the marker is ignored once
    // the log has entries.
    [[maybe_unused]] const auto noted = node::note_joined(*home_.disk_, home_.folder_);
  }
  if (!folder_.founding) {
    world_.links.set_hello(hello(founding.cluster_id));
  }
}

node::FoundingSecrets ShippedNode::Life::make_secrets() {
  node::FoundingSecrets secrets{.cluster_id = {}, .state_seed = std::string(32, 's')};
  for (std::uint8_t& byte : secrets.cluster_id.bytes) {
    byte = static_cast<std::uint8_t>(home_.rng_.next() | 1U);
  }
  return secrets;
}

void ShippedNode::Life::ask_nodes() {
  read(node::ReadMode::stale, Duration(10'000'000),
       [this](base::Result<chat::Reader*> reader, const node::AsOf&) {
         if (reader) {
           if (auto nodes = (*reader)->nodes()) {
             post(node::NodesKnown{std::move(*nodes)});
           }
         }
       });
}

// Every Raft message is checked, but only election messages are traced.
bool ShippedNode::Life::send(base::NodeId to, node::PeerMessage message) {
  if (const auto* said = std::get_if<node::RaftMessage>(&message)) {
    world_.ledger.says(said->message);
    if (is_of_election(said->message)) {
      world_.story.tell_of(self_.id, "says {}", raft::describe(said->message));
    }
  }
  return world_.links.send(self_.id, to, std::move(message));
}

// ---- The simulated disk thread ----

bool ShippedNode::Life::store(raft::StorageBatch& batch) {
  if (world_.plant == ShippedPlant::persisted_early) {
    post(node::Persisted{batch.number});
  }
  world_.ledger.is_to_store(batch);
  for (const raft::Entry& entry : batch.entries) {
    if (const auto brought = raft::configuration_of(entry); brought && *brought) {
      world_.story.tell_of(self_.id, "has the members {} as of {}", raft::describe(**brought),
                           entry.index.value());
      if (raft::is_joint(**brought)) {
        world_.history.meets("members_joint");
      }
    }
  }
  waiting_.emplace_back(std::move(batch));
  write_log();
  return true;
}

void ShippedNode::Life::write_log() {
  if (!writing_.empty() || waiting_.empty()) {
    return;
  }
  writing_ = std::exchange(waiting_, {});
  later(home_.rng_.between(world_.log_write.shortest, world_.log_write.longest),
        [this] { finish_writing(); });
}

void ShippedNode::Life::finish_writing() {
  if (world_.scheduler.now() < home_.disk_stalled_until_) {
    later(home_.disk_stalled_until_ - world_.scheduler.now(), [this] { finish_writing(); });
    return;
  }
  meet_end_in(writing_);
  const std::vector<raft::StorageBatch> batches = batches_of(writing_);
  const auto stored = log_jobs_.run(std::exchange(writing_, {}));
  if (!works(stored)) {
    world_.ledger.cut_short(self_, batches);
    return;
  }
  world_.ledger.stored(self_, batches);
  if (*stored) {
    post(node::Persisted{**stored});
  }
  if (log_jobs_.has_covered() && !works(log_jobs_.delete_covered())) {
    return;
  }
  write_log();
  if (writing_.empty()) {
    later(kSealAfter, [this] {
      if (writing_.empty()) {
        [[maybe_unused]] const bool is_sealed = works(folder_.log.seal());
      }
    });
  }
}

void ShippedNode::Life::meet_end_in(const std::vector<node::LogJob>& jobs) {
  home_.meet(DiskWork::writes_log);
  for (const node::LogJob& job : jobs) {
    if (std::holds_alternative<raft::CompactionPoint>(job)) {
      home_.meet(DiskWork::compacts_log);
    } else if (const auto* batch = std::get_if<raft::StorageBatch>(&job); batch && batch->installed) {
      home_.meet(DiskWork::installs_snapshot);
    }
  }
}

bool ShippedNode::Life::compact(const raft::CompactionPoint& point) {
  world_.history.meets("log_compacted");
  waiting_.emplace_back(point);
  write_log();
  return true;
}

bool ShippedNode::Life::fetch(raft::FetchRequest& request) {
  later(home_.rng_.between(Duration(50), Duration(1'000)), [this, request = std::move(request)]() mutable {
    auto entries = folder_.log.read(request.first, request.max_size_bytes);
    if (works(entries)) {
      post(node::Fetched{std::move(request), std::move(*entries)});
    }
  });
  return true;
}

std::expected<std::vector<raft::Entry>, std::string> ShippedNode::Life::read_log(base::Position first) {
  auto entries = folder_.log.read(first, kMostReadBytes);
  if (!entries) {
    return std::unexpected(entries.error().describe());
  }
  return std::move(*entries);
}

// ---- The simulated apply thread ----

bool ShippedNode::Life::apply(node::ApplyBatch& batch) {
  if (home_.rng_.chance(2)) {
    return false;  // Simulates a full queue.
  }
  if (world_.plant == ShippedPlant::skip_entry && home_.rng_.chance(1) && !batch.items.empty()) {
    batch.items.pop_back();
  }
  for (const node::ApplyItem& item : batch.items) {
    to_apply_bytes_ += item.entry.data.size_bytes();
    world_.ledger.waits(self_, to_apply_bytes_, item.entry.data.size_bytes());
  }
  to_apply_.push_back(std::move(batch));
  later(home_.rng_.between(Duration(20), Duration(500)), [this] { work(); });
  return true;
}

void ShippedNode::Life::work() {
  home_.meet(DiskWork::commits_state);
  to_apply_bytes_ = 0;
  for (node::ApplyBatch& batch : std::exchange(to_apply_, {})) {
    if (batch.change) {
      world_.history.meets("snapshot_taken");
      world_.ledger.takes_state(self_, batch.change->position);
      home_.state_file_ = batch.change->file;
      applier_.change_state(*batch.change, world_.now());
    }
    for (const node::ApplyItem& item : batch.items) {
      world_.history.applies(self_.id, item.entry);
      world_.ledger.applies(self_, item.entry);
    }
    if (!batch.items.empty()) {
      applier_.apply(std::move(batch.items), world_.now());
    }
    for (node::ReadyReads& ready : batch.ready) {
      applier_.serve(std::move(ready), world_.now());
    }
  }
  applier_.idle(world_.now());
  compare_state();
  const auto wait = std::chrono::ceil<Duration>(applier_.next_wakeup(world_.now()) - world_.now());
  later(world_.clock.until(wait), [this, work_number = ++works_] {
    if (work_number == works_) {
      work();
    }
  });
}

void ShippedNode::Life::compare_state() {
  const std::uint64_t committed = progress_.committed.load();
  if (committed == std::exchange(compared_, committed)) {
    return;
  }
  if (const std::uint64_t opening = state_file_.opening(); opening != std::exchange(look_opening_, opening)) {
    state_look_.look_at(state_file_.options());
  }
  if (const auto seen = state_look_.look()) {
    world_.history.commits(self_.id, seen->applied, seen->hash);
    // Compaction relies on the position that the node reports as committed, so the file must have at least
    // that. It may have more, if a sync failed after a commit.
    if (seen->applied.value() < committed) {
      world_.history.report(
          fmt::format("node {} says that its state is committed up to {}, and it is up to {}",
                      self_.id.value(), committed, seen->applied.value()));
    }
  }
}

// ---- The simulated snapshot thread ----

bool ShippedNode::Life::work_on_snapshot(node::SnapshotJob& job) {
  if (home_.rng_.chance(2)) {
    return false;  // Simulates a full queue.
  }
  snapshot_jobs_.push_back(std::move(job));
  later(home_.rng_.between(Duration(50), Duration(2'000)), [this] {
    home_.meet(DiskWork::takes_snapshot);
    auto outcome = snapshots_.run(std::move(snapshot_jobs_.front()));
    snapshot_jobs_.pop_front();
    std::visit(
        [this]<class What>(What& what) {
          if constexpr (std::is_same_v<What, node::SnapshotFiles::ToSend>) {
            static_cast<void>(send(what.to.id, std::move(what.piece)));
            flush();
          } else if constexpr (!std::is_same_v<What, std::monostate>) {
            post(std::move(what));
          }
        },
        outcome);
  });
  return true;
}

bool ShippedNode::Life::copy_state(std::uint64_t id, const std::string& file) {
  later(home_.rng_.between(Duration(20), Duration(500)), [this, id, file] {
    applier_.copy_state(id, file, world_.now());
    work();
  });
  return true;
}

// ---- The simulated reader thread ----

void ShippedNode::Life::answer(node::PendingRead read) {
  const auto asked_at = freshness_.asked_at();
  if (std::exchange(reader_opening_, state_file_.opening()) != state_file_.opening()) {
    reader_.reset();
  }
  if (!reader_) {
    auto opened = chat::Reader::open(state_file_.options());
    if (!opened) {
      fail(read, base::NodeTrouble::state_unreadable, opened.error().what);
      return;
    }
    reader_ = std::move(*opened);
  }
  if (const auto begun = reader_->begin(); !begun) {
    fail(read, base::NodeTrouble::state_unreadable, begun.error().what);
    return;
  }
  if (reader_->applied() < read.needs) {
    world_.history.report("a read is handed over before the state has what it needs");
  }
  read.done(reader_.get(), {.position = reader_->applied(),
                            .age_ms = freshness_.age_ms(asked_at),
                            .cluster_id = reader_->cluster_id()});
  reader_->end();
}

// ---- Client requests ----

void ShippedNode::Life::write(const chat::Command& command, Duration limit, node::WriteCallback done) {
  auto write = std::make_unique<node::PendingWrite>();
  write->command = base::Payload(chat::encode(command));
  write->deadline = world_.now() + limit;
  write->done = std::move(done);
  post(std::move(write));
}

void ShippedNode::Life::read(node::ReadMode mode, Duration limit, node::ReadCallback done) {
  node::PendingRead pending{
      .mode = mode, .deadline = world_.now() + limit, .done = std::move(done), .place = {}, .needs = {}};
  if (mode == node::ReadMode::linearizable && world_.plant != ShippedPlant::stale_read) {
    post(std::move(pending));
    return;
  }
  later(Duration(20), [this, taken = std::move(pending)]() mutable {
    applier_.serve_stale(std::move(taken), world_.now());
  });
}

std::vector<raft::StorageBatch> ShippedNode::Life::being_written() const { return batches_of(writing_); }

}  // namespace parley::sim
