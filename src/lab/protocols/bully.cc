#include "lab/protocols/bully.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

#include "lab/chat/chat_store.h"
#include "lab/chat/request_json.h"
#include "lab/protocol/uuid.h"

namespace parley::lab::bully {
namespace {

constexpr Duration kHeartbeatInterval{100};

// One server's database: the chat's data, together with a log of the writes that produced that data.
class CommitLog {
 public:
  explicit CommitLog(SQLite::Database& database) : chat_(database), sql_(database) {
    database.exec("CREATE TABLE IF NOT EXISTS commits(id INTEGER PRIMARY KEY, request UNIQUE, response)");
  }

  Response execute(const Execute& call) {
    if (!is_write(call.request)) {
      return chat_.execute(call.request);
    }
    Response response;
    sql_.in_transaction([&] { response = commit(call, /*even_if_refused=*/false); });
    return response;
  }

  // Applies the commits whose requests are not in this log, and returns their number. Throws MalformedInput
  // and applies nothing if a request does not parse.
  std::size_t apply_missing(const std::vector<Commit>& commits) {
    std::vector<Execute> missing;
    for (const Commit& other : commits) {
      if (!response_to(other.request)) {
        missing.push_back(typed_json::parse<Execute>(other.request));
      }
    }
    if (missing.empty()) {
      return 0;
    }
    sql_.in_transaction([&] {
      for (const Execute& call : missing) {
        commit(call, /*even_if_refused=*/true);
      }
    });
    return missing.size();
  }

  std::int64_t latest_id() { return *sql_.query_one("SELECT ifnull(max(id), 0) FROM commits", read_integer); }

  std::vector<Commit> commits_after(std::int64_t id) {
    const auto read_commit = [](SQLite::Statement& row) {
      return Commit{.id = row.getColumn(0).getInt64(), .request = row.getColumn(1).getString()};
    };
    return sql_.query("SELECT id, request FROM commits WHERE id > ? ORDER BY id", read_commit, id);
  }

 private:
  // Executes a write and adds it to this log. A write that the chat refuses is added only if
  // `even_if_refused` is set. A write can arrive twice, from the client and from another server's log. If the
  // write is already in this log, returns the stored response instead of executing the write again.
  Response commit(const Execute& call, bool even_if_refused) {
    const std::string request = typed_json::format(call);
    if (const auto earlier = response_to(request)) {
      return parse_response(*earlier).value();
    }
    Response response = chat_.execute(call.request, {.id = {call.uuid}, .order = call.timestamp_ms});
    if (!response.refusal || even_if_refused) {
      sql_.run("INSERT INTO commits(request, response) VALUES (?, ?)", request, format_response(response));
    }
    return response;
  }

  std::optional<std::string> response_to(const std::string& request) {
    return sql_.query_one("SELECT response FROM commits WHERE request = ?", read_text, request);
  }

  ChatStore chat_;
  StatementCache sql_;
};

class BullyReplica final : public Replica {
 public:
  BullyReplica(const ReplicaContext& context, Ranking ranking)
      : self_(context.self), ranking_(ranking), environment_(context.environment), log_(context.database) {
    for (const ServerId server : context.servers) {
      if (server == self_) {
        continue;
      }
      others_.push_back(server);
      // This line causes the endless elections (the election storm) under Ranking::latest_commit. A server
      // that receives an Election starts an election of its own. Ids are known in advance, so under
      // Ranking::highest_id an Election goes only to higher ids, and this chain ends at the highest id. The
      // other servers' latest commits are unknown, so under Ranking::latest_commit an Election must go to
      // every server, and the chain never ends.
      if (server > self_ || ranking == Ranking::latest_commit) {
        rivals_.push_back(server);
      }
    }
  }

  void start() override {
    request_election();
    environment_.after(kHeartbeatInterval, [this] { tick(); });
  }

  void handle(const Message& request, Responder respond) override {
    std::visit([&](const auto& call) { serve(call, respond); },
               rpc::decode<std::variant<Heartbeat, Election, GetCommits, Coordinator, Execute>>(request));
  }

  [[nodiscard]] std::optional<ServerId> leader() const override { return leader_; }

 private:
  // Wraps a callback, so that it does nothing if an election has started or ended in the meantime.
  auto unless_outdated(auto callback) {
    return [this, callback, phase = phase_](const auto&... arguments) {
      if (phase == phase_) {
        callback(arguments...);
      }
    };
  }

  void serve(const Heartbeat&, const Responder& respond) { respond(rpc::encode(Alive{leader_})); }

  void serve(const Election&, const Responder& respond) {
    respond(rpc::encode(Answer{rank()}));
    request_election();
  }

  void serve(const GetCommits& call, const Responder& respond) {
    respond(rpc::encode(Commits{log_.commits_after(call.after)}));
  }

  void serve(const Coordinator& call, const Responder& respond) {
    const ServerId sender = call.leader.server;
    if (std::ranges::count(others_, sender) == 0) {
      throw MalformedInput("The leader is not a known server.");
    }
    const bool outranks_sender = rank() > call.leader;
    catch_up(sender, call.history);
    respond(rpc::encode(rpc::Ack{}));
    if (outranks_sender) {
      return request_election();
    }
    if (leader_ != sender) {
      environment_.note(fmt::format("follows server {}", sender.value()));
    }
    end_election(sender);
  }

  // A server that has just started probably lacks recent writes, and receives them during its first election.
  // The server therefore queues the clients' requests until that election has ended.
  void serve(const Execute& call, const Responder& respond) {
    if (has_caught_up_) {
      return respond(rpc::encode(rpc::Result{log_.execute(call)}));
    }
    waiting_requests_.emplace_back(call, respond);
  }

  void tick() {
    environment_.after(kHeartbeatInterval, [this] { tick(); });
    if (is_electing_) {
      return;
    }
    if (needs_another_election_) {
      return start_election();
    }
    if (leader_ != self_) {
      return check_leader(*leader_);
    }
    for (const ServerId rival : rivals_) {
      check_rival(rival);
    }
  }

  void check_leader(ServerId leader) {
    const auto on_reply = [this, leader](const std::optional<Alive>& alive) {
      if (alive && alive->leader == leader) {
        return;
      }
      environment_.note(fmt::format("loses its leader, server {}", leader.value()));
      leader_.reset();
      start_election();
    };
    rpc::call<Alive>(environment_, leader, Heartbeat{}, unless_outdated(on_reply));
  }

  // Called on the leader. Starts an election if `rival`, a server that may outrank this one, responds and
  // does not accept this server as its leader. Without this check, both sides of a healed partition would
  // keep their leaders forever.
  void check_rival(ServerId rival) {
    const auto on_reply = [this, rival](const std::optional<Alive>& alive) {
      if (!alive || alive->leader == self_) {
        return;
      }
      environment_.note(fmt::format("reaches server {} again", rival.value()));
      start_election();
    };
    rpc::call<Alive>(environment_, rival, Heartbeat{}, unless_outdated(on_reply));
  }

  // Starts an election. If an election is already running, schedules another for the first tick after its
  // end. The servers exchange their commits during an election, and the running election may be past that
  // exchange. It would then miss the commits of the server that prompted this call.
  void request_election() {
    if (is_electing_) {
      needs_another_election_ = true;
    } else {
      start_election();
    }
  }

  void start_election() {
    ++phase_;
    is_electing_ = true;
    needs_another_election_ = false;
    environment_.note("starts an election");
    const auto on_answers = [this](const rpc::Replies<Answer>& answers) {
      const Rank own = rank();
      if (std::ranges::none_of(answers, [&](const auto& answer) { return answer.second.rank > own; })) {
        return collect_commits();
      }
      // Wait for the Coordinator message that announces the winner. The wait must exceed two call timeouts,
      // because the winner may wait for two rounds of calls before it sends that message.
      environment_.after(3 * environment_.call_timeout(), unless_outdated([this] { start_election(); }));
    };
    rpc::call_all<Answer>(environment_, rivals_, Election{}, unless_outdated(on_answers));
  }

  void collect_commits() {
    const auto on_replies = [this](const rpc::Replies<Commits>& replies) {
      for (const auto& [server, reply] : replies) {
        try {
          catch_up(server, reply.commits);
        } catch (const MalformedInput&) {
          environment_.note(fmt::format("ignores malformed commits from server {}", server.value()));
        }
      }
      announce_leadership();
    };
    rpc::call_all<Commits>(environment_, others_, GetCommits{log_.latest_id()}, unless_outdated(on_replies));
  }

  void announce_leadership() {
    environment_.note(leader_ == self_ ? "remains the leader" : "becomes the leader");
    end_election(self_);
    const Coordinator announcement{.leader = rank(), .history = log_.commits_after(0)};
    rpc::call_all<rpc::Ack>(environment_, others_, announcement, [](const auto&) {});
  }

  void end_election(ServerId winner) {
    ++phase_;
    is_electing_ = false;
    leader_ = winner;
    has_caught_up_ = true;
    for (const auto& [call, respond] : std::exchange(waiting_requests_, {})) {
      serve(call, respond);
    }
  }

  void catch_up(ServerId source, const std::vector<Commit>& commits) {
    const std::size_t count = log_.apply_missing(commits);
    if (count == 0) {
      return;
    }
    environment_.note(fmt::format("catches up on {} commit{} from server {}", count, count == 1 ? "" : "s",
                                  source.value()));
  }

  Rank rank() {
    return {.latest_commit = ranking_ == Ranking::latest_commit ? log_.latest_id() : 0, .server = self_};
  }

  ServerId self_;
  Ranking ranking_;
  Environment& environment_;
  CommitLog log_;
  std::vector<ServerId> others_;
  std::vector<ServerId> rivals_;  // The servers that may outrank this one.

  std::optional<ServerId> leader_;  // Empty only during an election.
  bool is_electing_ = false;
  bool needs_another_election_ = false;
  std::uint64_t phase_ = 0;  // Increases whenever an election starts or ends.
  bool has_caught_up_ = false;
  std::vector<std::pair<Execute, Responder>> waiting_requests_;
};

// Sends each request to every server in turn, and returns the last successful response. If every server that
// responds refuses the request, the client returns the last refusal.
class BullyClient final : public Client {
 public:
  explicit BullyClient(const ClientContext& context)
      : servers_(context.servers), environment_(context.environment) {}

  void submit(Request request, ResponseHandler on_response) override {
    // A client's timestamps increase strictly, so that its messages of the same millisecond keep their order.
    const std::int64_t timestamp_ms =
        std::max<std::int64_t>(environment_.now().count(), call_.timestamp_ms + 1);
    call_ = {.request = std::move(request), .uuid = random_uuid(environment_), .timestamp_ms = timestamp_ms};
    on_response_ = std::move(on_response);
    call_server(0, std::nullopt);
  }

 private:
  void call_server(std::size_t index, const std::optional<Response>& last_response) {
    if (index == servers_.size()) {
      return std::exchange(on_response_, nullptr)(last_response);
    }
    rpc::call<rpc::Result>(environment_, servers_[index], call_, [=, this](const auto& result) {
      if (!result) {
        environment_.note(fmt::format("skips server {}", servers_[index].value()));
      }
      const bool has_succeeded = last_response && !last_response->refusal;
      const bool replaces_response = result && (!result->response.refusal || !has_succeeded);
      call_server(index + 1, replaces_response ? result->response : last_response);
    });
  }

  std::vector<ServerId> servers_;
  Environment& environment_;
  Execute call_{.timestamp_ms = -typed_json::kMaxInteger};
  ResponseHandler on_response_;
};

}  // namespace

std::unique_ptr<Replica> make_replica(const ReplicaContext& context, Ranking ranking) {
  return std::make_unique<BullyReplica>(context, ranking);
}

std::unique_ptr<Client> make_client(const ClientContext& context) {
  return std::make_unique<BullyClient>(context);
}

}  // namespace parley::lab::bully
