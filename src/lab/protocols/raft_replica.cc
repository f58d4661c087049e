// Implements the lab's Raft server, which make_replica() in raft_adapter.h returns. The server passes ticks,
// messages and requests to raft::Core, and carries out the core's output at once. src/raft/README.md
// describes this loop.
#include <fmt/core.h>

#include <cstddef>
#include <limits>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "base/ensure.h"
#include "lab/protocols/raft_adapter.h"
#include "lab/protocols/raft_messages.h"
#include "lab/protocols/raft_storage.h"
#include "raft/core.h"

namespace parley::lab::raft_adapter {
namespace {

constexpr Duration kTick{50};

raft::Config make_core_config(const ReplicaContext& context) {
  return {.self = member_of(context.self),
          .timing = {.election_timeout_ticks = 6, .heartbeat_ticks = 2},
          // The whole log stays in memory, so the core never asks for entries from the disk.
          .flow = {.max_append_entries = 64, .max_cached_bytes = std::numeric_limits<std::size_t>::max()},
          .seed = context.environment.random()};
}

bool is_heartbeat(const raft::Message& message) {
  return std::holds_alternative<raft::HeartbeatRequest>(message.body) ||
         std::holds_alternative<raft::HeartbeatResponse>(message.body);
}

class RaftReplica final : public Replica {
 public:
  explicit RaftReplica(const ReplicaContext& context)
      : servers_(context.servers),
        environment_(context.environment),
        storage_(context.database),
        core_(make_core_config(context), storage_.recover(), storage_.applied()) {
    // As in the Raft paper, the leader sends no separate message for a new commit index, so followers learn
    // it from the next append or heartbeat. Parley's production server, parleyd, differs: it does send such a
    // message, unless it expects more proposals soon.
    core_.may_defer_commit_notice(true);
  }

  void start() override {
    if (core_.last_index().is_none()) {
      raft::BootstrapRecord record;
      for (const ServerId server : servers_) {
        record.configuration.voters.push_back(member_of(server));
      }
      core_.bootstrap(record);
    }
    process_output(/*is_periodic=*/false);
    environment_.after(kTick, [this] { tick(); });
  }

  void handle(const Message& request, Responder respond) override {
    if (request.type == typed_json::type_name<Execute>()) {
      serve(rpc::decode<Execute>(request), std::move(respond));
    } else {
      core_.step(decode_peer_message(request, core_));
    }
    process_output(request.is_periodic);
  }

  [[nodiscard]] std::optional<ServerId> leader() const override {
    const std::optional<raft::Member> member = core_.leader();
    return member ? std::optional(server_of(*member)) : std::nullopt;
  }

 private:
  struct WaitingRead {
    Request request;
    Responder respond;
    std::optional<raft::Index> barrier;  // Set once a majority has confirmed this server's leadership.
  };

  void tick() {
    environment_.after(kTick, [this] { tick(); });
    core_.tick();
    process_output(/*is_periodic=*/true);
  }

  void serve(const Execute& call, Responder respond) {
    if (!is_valid(call.request)) {
      return respond(rpc::encode(rpc::Result{{.refusal = Refusal::invalid_argument}}));
    }
    if (core_.role() != raft::Role::leader) {
      return redirect(respond);
    }
    if (!is_write(call.request)) {
      reads_.emplace(++last_read_id_, WaitingRead{.request = call.request, .respond = std::move(respond)});
      core_.read(last_read_id_);
    } else if (const auto index = core_.propose(raft::Payload(typed_json::format(call)))) {
      writes_.emplace(*index, std::move(respond));
    } else {
      redirect(respond);
    }
  }

  void redirect(const Responder& respond) const { respond(rpc::encode(NotLeader{leader()})); }

  // `is_periodic` is true if a tick or a periodic message caused the output. The output's heartbeats are then
  // marked as periodic traffic, which diagrams hide. The heartbeats that a read causes stay visible.
  void process_output(bool is_periodic) {
    try {
      for (raft::Output output = core_.take_output(); !output.empty(); output = core_.take_output()) {
        if (output.leadership_changed) {
          on_leadership_change();
        }
        if (output.store) {
          store(*output.store);
        }
        for (const raft::Message& message : output.messages) {
          Message encoded = encode_peer_message(message);
          encoded.is_periodic = is_periodic && is_heartbeat(message);
          environment_.send(server_of(message.to), std::move(encoded));
        }
        if (!output.committed.empty()) {
          apply(output.committed);
        }
        answer_reads(output.reads);
      }
    } catch (const SQLite::Exception& error) {
      // The core hands out each batch only once, so continuing would leave a gap in the log.
      base::stop_process(fmt::format("the Raft replica cannot use its database: {}", error.what()));
    }
  }

  void store(const raft::StorageBatch& batch) {
    if (const int discarded = storage_.store(batch); discarded > 0) {
      environment_.note(
          fmt::format("discards {} uncommitted {}", discarded, discarded == 1 ? "entry" : "entries"));
    }
    if (batch.entries.size() > 1) {
      environment_.note(fmt::format("catches up on {} entries", batch.entries.size()));
    } else if (batch.entries.size() == 1 && batch.entries.front().kind == raft::EntryKind::command) {
      environment_.note("appends the write to its log");
    }
    core_.persisted(batch.number);
  }

  void apply(const std::vector<raft::Entry>& entries) {
    for (auto& [index, response] : storage_.apply(entries)) {
      if (const auto write = writes_.extract(index)) {
        environment_.note("commits the write, which a majority has stored");
        write.mapped()(rpc::encode(rpc::Result{std::move(response)}));
      }
    }
    core_.applied(storage_.applied());
  }

  void answer_reads(const std::vector<raft::ReadReady>& results) {
    for (const raft::ReadReady& result : results) {
      if (result.index) {
        reads_.at(result.read_id).barrier = result.index;
      } else {
        redirect(reads_.extract(result.read_id).mapped().respond);
      }
    }
    std::erase_if(reads_, [this](const auto& entry) {
      const WaitingRead& read = entry.second;
      if (!read.barrier || *read.barrier > storage_.applied()) {
        return false;
      }
      read.respond(rpc::encode(rpc::Result{storage_.read(read.request)}));
      return true;
    });
  }

  void on_leadership_change() {
    // Ask the clients of all waiting writes to retry, because another leader may commit different entries at
    // the log indexes of those writes.
    for (const auto& [index, respond] : std::exchange(writes_, {})) {
      redirect(respond);
    }

    const raft::Term term = core_.term();
    if (const auto led = std::exchange(led_term_, std::nullopt)) {
      environment_.note(led == term ? "steps down, because it cannot reach a majority"
                                    : "steps down, because a newer term has begun");
    }
    switch (core_.role()) {
      case raft::Role::follower:
        if (const auto id = leader()) {
          environment_.note(fmt::format("follows server {}", id->value()));
        }
        break;
      case raft::Role::pre_candidate:
        environment_.note("has no leader and asks for pre-votes");
        break;
      case raft::Role::candidate:
        environment_.note(fmt::format("starts an election for term {}", term.value()));
        break;
      case raft::Role::leader:
        led_term_ = term;
        environment_.note(fmt::format("becomes the leader of term {}", term.value()));
        break;
    }
  }

  std::vector<ServerId> servers_;
  Environment& environment_;
  RaftStorage storage_;
  raft::Core core_;
  std::optional<raft::Term> led_term_;  // Set while this server leads.
  std::map<raft::Index, Responder> writes_;
  std::map<std::uint64_t, WaitingRead> reads_;
  std::uint64_t last_read_id_ = 0;
};

}  // namespace

std::unique_ptr<Replica> make_replica(const ReplicaContext& context) {
  return std::make_unique<RaftReplica>(context);
}

}  // namespace parley::lab::raft_adapter
