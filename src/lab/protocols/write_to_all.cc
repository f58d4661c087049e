#include "lab/protocols/write_to_all.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <variant>

namespace parley::lab::write_to_all {
namespace {

// The pause between the reply Starting and the next call. A server pauses and retries only if
// should_wait_for() is true. A client stops retrying once its request has waited for five call timeouts.
constexpr Duration kRetryDelay{50};
constexpr Duration kHeartbeatInterval{200};
constexpr Duration kSkipTime{1000};

// The other replicas and their addresses. The changes that add() makes are stored in the database, so they
// survive a restart.
class ReplicaList {
 public:
  explicit ReplicaList(const ReplicaContext& context)
      : self_(context.self), environment_(context.environment), sql_(context.database) {
    context.database.exec("CREATE TABLE IF NOT EXISTS replicas(id INTEGER PRIMARY KEY, address)");
    for (const ServerId server : context.servers) {
      if (server != self_) {
        addresses_[server] = "";
      }
    }
    const auto read_replica = [](SQLite::Statement& row) {
      return std::pair(ServerId(row.getColumn(0).getUInt()), row.getColumn(1).getString());
    };
    for (const auto& [id, address] : sql_.query("SELECT * FROM replicas", read_replica)) {
      addresses_[id] = address;
    }
  }

  void pass_addresses_to_environment() const {
    for (const auto& [id, address] : addresses_) {
      if (!address.empty()) {
        environment_.learn_address(id, address);
      }
    }
  }

  // Adds a replica, or updates its address.
  void add(const ReplicaInfo& replica) {
    if (replica.id == self_ || replica.id.is_none()) {
      return;
    }
    const auto known = addresses_.find(replica.id);
    const bool is_new = known == addresses_.end();
    if (!is_new && (replica.address.empty() || replica.address == known->second)) {
      return;
    }
    sql_.run("REPLACE INTO replicas VALUES (?, ?)", replica.id.value(), replica.address);
    addresses_[replica.id] = replica.address;
    if (!replica.address.empty()) {
      environment_.learn_address(replica.id, replica.address);
    }
    if (is_new) {
      environment_.note(fmt::format("adds server {} to its replica list", replica.id.value()));
    }
  }

  [[nodiscard]] std::vector<ServerId> ids() const {
    std::vector<ServerId> ids;
    for (const auto& [id, address] : addresses_) {
      ids.push_back(id);
    }
    return ids;
  }

  [[nodiscard]] std::vector<ReplicaInfo> entries() const {
    std::vector<ReplicaInfo> entries;
    for (const auto& [id, address] : addresses_) {
      entries.push_back({.id = id, .address = address});
    }
    return entries;
  }

 private:
  ServerId self_;
  Environment& environment_;
  StatementCache sql_;
  std::map<ServerId, std::string> addresses_;
};

class WriteToAllReplica final : public Replica {
 public:
  explicit WriteToAllReplica(const ReplicaContext& context)
      : self_{.id = context.self, .address = context.address},
        environment_(context.environment),
        chat_(context.database),
        sql_(context.database),
        others_(context) {
    context.database.exec("CREATE TABLE IF NOT EXISTS counter(row INTEGER PRIMARY KEY, max_message_id)");
  }

  void start() override {
    others_.pass_addresses_to_environment();
    request_state(others_.ids());
  }

  void handle(const Message& request, Responder respond) override {
    std::visit([&](const auto& call) { serve(call, respond); },
               rpc::decode<std::variant<Heartbeat, Execute, Forward, TransferState, AddReplica>>(request));
  }

  [[nodiscard]] std::optional<ServerId> leader() const override { return std::nullopt; }

 private:
  void serve(const Heartbeat& call, const Responder& respond) { respond(rpc::encode(call)); }

  void serve(const Execute& call, const Responder& respond) {
    if (!is_live_) {
      return respond(rpc::encode(Starting{max_message_id()}));
    }
    if (!is_write(call.request)) {
      return respond(rpc::encode(rpc::Result{chat_.execute(call.request)}));
    }
    const Forward write{.request = call.request, .message_id = max_message_id() + 1};
    const rpc::Result result{apply(write.request, write.message_id)};
    if (result.response.refusal) {
      return respond(rpc::encode(result));
    }

    const std::vector<ServerId> receivers = others_.ids();
    const auto on_acks = [=, this](const rpc::Replies<rpc::Ack>& acks) {
      for (const ServerId server : receivers) {
        if (acks.contains(server)) {
          continue;
        }
        environment_.note(fmt::format("fails to forward the write to server {}", server.value()));
      }
      respond(rpc::encode(result));
    };
    rpc::call_all<rpc::Ack>(environment_, receivers, write, on_acks, replica_wait());
  }

  // During a state transfer, forwarded writes wait, because the snapshot would overwrite them.
  void serve(const Forward& call, const Responder& respond) {
    if (is_live_) {
      apply_forwarded(call);
      respond(rpc::encode(rpc::Ack{}));
    } else {
      waiting_forwards_.emplace_back(call, respond);
    }
  }

  // Sends a snapshot to a server that joins or restarts. Before taking the snapshot, asks the other replicas
  // to add that server to their replica lists. They then forward later writes, which are not in the snapshot,
  // to that server.
  void serve(const TransferState& call, const Responder& respond) {
    if (call.replica.id == self_.id || call.replica.id.is_none()) {
      throw MalformedInput("A server that joins needs an id of its own, which must not be 0.");
    }
    if (!is_live_) {
      return respond(rpc::encode(Starting{max_message_id()}));
    }
    others_.add(call.replica);
    std::vector<ServerId> receivers = others_.ids();
    std::erase(receivers, call.replica.id);
    const auto on_replies = [this, respond](const rpc::Replies<ReplicaInfo>& replies) {
      for (const auto& [server, replica] : replies) {
        others_.add(replica);
      }
      Snapshot snapshot{chat_.snapshot(), max_message_id(), others_.entries()};
      snapshot.replicas.push_back(self_);
      respond(rpc::encode(snapshot));
    };
    rpc::call_all<ReplicaInfo>(environment_, receivers, AddReplica{call.replica}, on_replies, replica_wait());
  }

  void serve(const AddReplica& call, const Responder& respond) {
    others_.add(call.replica);
    respond(rpc::encode(self_));
  }

  // Calls TransferState on each of the `sources` in turn, until one of them sends a snapshot.
  void request_state(const std::vector<ServerId>& sources) {
    if (sources.empty()) {
      environment_.note("finds no live server and keeps its own data");
      return become_live();
    }
    using Reply = std::variant<Snapshot, Starting>;
    const ServerId source = sources.front();
    rpc::call<Reply>(environment_, source, TransferState{self_},
                     [=, this](const std::optional<Reply>& reply) {
                       if (reply && std::holds_alternative<Snapshot>(*reply)) {
                         return load(source, std::get<Snapshot>(*reply));
                       }
                       if (reply && should_wait_for(source, std::get<Starting>(*reply))) {
                         return environment_.after(kRetryDelay, [=, this] { request_state(sources); });
                       }
                       request_state({sources.begin() + 1, sources.end()});
                     });
  }

  // Returns true if this server should wait for `other`, which is starting too, and then take its snapshot.
  // Of several servers that start together, the one with the highest max_message_id becomes live first. The
  // lowest server id breaks a tie.
  bool should_wait_for(ServerId other, const Starting& state) {
    const std::int64_t own = max_message_id();
    return state.max_message_id > own || (state.max_message_id == own && other < self_.id);
  }

  void load(ServerId source, const Snapshot& snapshot) {
    environment_.note(fmt::format("replaces its data with the snapshot of server {}", source.value()));
    for (const ReplicaInfo& replica : snapshot.replicas) {
      others_.add(replica);
    }
    sql_.in_transaction([&] {
      chat_.replace_with(snapshot.chat);
      set_max_message_id(snapshot.max_message_id);
    });
    // A Forward for one of the snapshot's messages may already be queued here, or may still be in transit.
    // Remember the messages for a while, so that such a Forward does not store its message a second time.
    unmatched_messages_ = snapshot.chat.messages;
    environment_.after(environment_.call_timeout(), [this] { unmatched_messages_ = {}; });
    become_live();
  }

  // A server waits this long for the other replicas before it replies. The wait is only half a call timeout,
  // because the server must reply before its own caller times out.
  [[nodiscard]] Duration replica_wait() const { return environment_.call_timeout() / 2; }

  void become_live() {
    is_live_ = true;
    for (const auto& [call, respond] : std::exchange(waiting_forwards_, {})) {
      serve(call, respond);
    }
  }

  // Returns true if the snapshot contained a copy of the forwarded message, in which case the caller drops
  // the Forward. The copy's id may be higher than `message_id`, but never lower, because a server gives a
  // message a higher id if the original id is already taken. Each message of the snapshot matches at most one
  // Forward, because a user may send the same text twice, and the second message must not be dropped.
  bool match_with_snapshot(const SendMessage& send, std::int64_t message_id) {
    const auto match = std::ranges::find_if(unmatched_messages_, [&](const StoredMessage& stored) {
      return stored.order >= message_id && stored.message.sender == send.account.user &&
             stored.message.recipient == send.recipient && stored.message.text == send.text;
    });
    if (match == unmatched_messages_.end()) {
      return false;
    }
    unmatched_messages_.erase(match);
    return true;
  }

  void apply_forwarded(const Forward& write) {
    std::int64_t id = write.message_id;
    const auto* send = std::get_if<SendMessage>(&write.request);
    if (send != nullptr && match_with_snapshot(*send, id)) {
      return;
    }
    if (send != nullptr && chat_.find_message({std::to_string(id)})) {
      id = max_message_id() + 1;
      environment_.note(
          fmt::format("already has a message {}, so numbers this one {}", write.message_id, id));
    }
    if (apply(write.request, id).refusal) {
      environment_.note("cannot apply a forwarded write");
    }
  }

  Response apply(const Request& write, std::int64_t message_id) {
    Response response;
    sql_.in_transaction([&] {
      response = chat_.execute(write, {.id = {std::to_string(message_id)}, .order = message_id});
      if (std::holds_alternative<SendMessage>(write) && !response.refusal) {
        set_max_message_id(std::max(max_message_id(), message_id));
      }
    });
    return response;
  }

  std::int64_t max_message_id() {
    return sql_.query_one("SELECT max_message_id FROM counter", read_integer).value_or(0);
  }
  void set_max_message_id(std::int64_t id) { sql_.run("REPLACE INTO counter VALUES (1, ?)", id); }

  ReplicaInfo self_;
  Environment& environment_;
  ChatStore chat_;
  StatementCache sql_;
  ReplicaList others_;
  bool is_live_ = false;  // False until the state transfer has ended.
  std::vector<std::pair<Forward, Responder>> waiting_forwards_;
  // The messages of a recently loaded snapshot for which no Forward has arrived yet. If a Forward for one of
  // these messages does arrive, it is dropped, so that the message is not stored twice. See
  // match_with_snapshot().
  std::vector<StoredMessage> unmatched_messages_;
};

// Sends each request to the next server in round-robin order. If that call fails, the client tries further
// servers, unless doing so could execute a write twice.
class WriteToAllClient final : public Client {
 public:
  explicit WriteToAllClient(const ClientContext& context)
      : rotation_(context.servers), environment_(context.environment) {
    environment_.after(kHeartbeatInterval, [this] { send_heartbeats(); });
  }

  void submit(Request request, ResponseHandler on_response) override {
    call_ = {std::move(request)};
    on_response_ = std::move(on_response);
    submitted_at_ = environment_.now();
    // Order the servers for this request. A server comes last if a call to it has failed recently.
    candidates_.clear();
    for (const bool skipped : {false, true}) {
      for (const ServerId server : rotation_) {
        if (is_skipped(server) == skipped) {
          candidates_.push_back(server);
        }
      }
    }
    call_next_candidate();
  }

 private:
  void call_next_candidate() {
    if (candidates_.empty()) {
      return std::exchange(on_response_, nullptr)(std::nullopt);
    }
    const ServerId server = candidates_.front();
    candidates_.pop_front();
    std::ranges::rotate(rotation_, std::ranges::find(rotation_, server) + 1);
    environment_.call(server, rpc::encode(call_), [this, server](const CallResult& outcome) {
      const auto reply = rpc::decode_reply<std::variant<rpc::Result, Starting>>(outcome);
      if (!reply) {
        on_failure(server, outcome ? CallFailure::outcome_unknown : outcome.error());
      } else if (const auto* result = std::get_if<rpc::Result>(&*reply)) {
        std::exchange(on_response_, nullptr)(result->response);
      } else {
        if (environment_.now() - submitted_at_ < 5 * environment_.call_timeout()) {
          candidates_.push_back(server);
        }
        environment_.after(kRetryDelay, [this] { call_next_candidate(); });
      }
    });
  }

  // Tries the next server, unless the request is a write that the failed server may have executed. Requests
  // have no ids, so another server could not recognize the write and would execute it again.
  void on_failure(ServerId server, CallFailure failure) {
    skip(server);
    if (failure == CallFailure::not_delivered || !is_write(call_.request)) {
      return call_next_candidate();
    }
    environment_.note("gives up, because a retry could repeat the write");
    std::exchange(on_response_, nullptr)(std::nullopt);
  }

  void send_heartbeats() {
    environment_.after(kHeartbeatInterval, [this] { send_heartbeats(); });
    for (const ServerId server : rotation_) {
      rpc::call<Heartbeat>(environment_, server, Heartbeat{}, [this, server](std::optional<Heartbeat> reply) {
        if (!reply) {
          skip(server);
        }
      });
    }
  }

  void skip(ServerId server) {
    if (!is_skipped(server)) {
      environment_.note(fmt::format("skips server {} for a while", server.value()));
    }
    skipped_until_[server] = environment_.now() + kSkipTime;
  }

  [[nodiscard]] bool is_skipped(ServerId server) const {
    const auto until = skipped_until_.find(server);
    return until != skipped_until_.end() && environment_.now() < until->second;
  }

  std::vector<ServerId> rotation_;  // All servers, beginning with the one whose turn is next.
  Environment& environment_;
  std::map<ServerId, Duration> skipped_until_;

  Execute call_;
  ResponseHandler on_response_;
  Duration submitted_at_{};
  std::deque<ServerId> candidates_;  // The servers that may still be called for this request.
};

}  // namespace

std::unique_ptr<Replica> make_replica(const ReplicaContext& context) {
  return std::make_unique<WriteToAllReplica>(context);
}

std::unique_ptr<Client> make_client(const ClientContext& context) {
  return std::make_unique<WriteToAllClient>(context);
}

}  // namespace parley::lab::write_to_all
