#include "tests/lab/protocols/scripted_cluster.h"

#include <fmt/core.h>

#include "base/ensure.h"
#include "lab/protocols/registry.h"
#include "raft/random.h"

namespace parley::lab {

Credentials credentials_of(NodeNumber client) {
  return client == kAlice ? Credentials{"alice", "alice's secret"} : Credentials{"bob", "bob's secret"};
}

SendMessage message_from(NodeNumber client, std::string text) {
  return {.account = credentials_of(client),
          .recipient = credentials_of(client == kAlice ? kBob : kAlice).user,
          .text = std::move(text)};
}

struct ScriptedCluster::Node final : Environment {
  Node(ScriptedCluster& owner, NodeNumber own_number)
      : cluster(owner), number(own_number), generator(number) {}

  void call(ServerId server, Message request, ReplyHandler on_reply) override {
    const auto finish = [this, crashes_before = crashes,
                         handler = std::make_shared<ReplyHandler>(on_reply)](const CallResult& reply) {
      if (*handler && crashes == crashes_before) {
        std::exchange(*handler, nullptr)(reply);
      }
    };
    after(call_timeout(), [finish] { finish(std::unexpected(CallFailure::outcome_unknown)); });
    const NodeNumber receiver = server.value();
    cluster.transmit(number, receiver, request, [=, this] {
      Replica* const target = cluster.node(receiver).replica.get();
      if (target == nullptr) {
        return after(cluster.delay_, [finish] { finish(std::unexpected(CallFailure::not_delivered)); });
      }
      target->handle(request, [=, this](const Message& reply) {
        cluster.transmit(receiver, number, reply, [finish, reply] { finish(reply); });
      });
    });
  }

  void send(ServerId server, Message message) override {
    cluster.transmit(number, server.value(), message, [this, server, message] {
      if (const auto& target = cluster.node(server.value()).replica) {
        target->handle(message, [](const auto&) {});
      }
    });
  }

  void after(Duration delay, std::function<void()> action) override {
    cluster.actions_.emplace(now() + delay, [this, crashes_before = crashes, action] {
      if (crashes == crashes_before) {
        action();
      }
    });
  }

  [[nodiscard]] Duration call_timeout() const override { return cluster.call_timeout_; }
  [[nodiscard]] Duration now() const override { return cluster.now_; }
  [[nodiscard]] std::uint64_t random() override { return generator.next(); }
  void note(std::string_view phrase) override {
    cluster.notes_.push_back(fmt::format("{} {}", number, phrase));
  }
  void learn_address(ServerId server, std::string_view address) override {
    addresses[server.value()] = address;
  }

  ScriptedCluster& cluster;
  NodeNumber number;
  raft::Random generator;
  int crashes = 0;
  std::map<NodeNumber, std::string> addresses;
  SQLite::Database database{":memory:", SQLite::OPEN_READWRITE};
  std::unique_ptr<Replica> replica;
  std::unique_ptr<Client> client;
  bool awaits_response = false;
  std::optional<Response> response;
};

ScriptedCluster::ScriptedCluster(std::string_view protocol) : protocol_(*find_protocol(protocol)) {
  for (const NodeNumber server : {1U, 2U, 3U}) {
    start(server);
  }
  settle();
  for (const NodeNumber client : {kAlice, kBob}) {
    node(client).client = protocol_.make_client(
        {.servers = {ServerId(1), ServerId(2), ServerId(3)}, .environment = node(client)});
    base::ensure(execute(client, CreateAccount{credentials_of(client)}) == Response{},
                 "the account is created");
  }
  settle();
  traffic_.clear();
  notes_.clear();
}

ScriptedCluster::~ScriptedCluster() = default;

void ScriptedCluster::start(NodeNumber server, const std::vector<NodeNumber>& known_servers) {
  Node& started = node(server);
  ReplicaContext context{.self = ServerId(server),
                         .environment = started,
                         .database = started.database,
                         .address = fmt::format("host-{}", server)};
  for (const NodeNumber known : known_servers) {
    context.servers.emplace_back(known);
  }
  started.replica = protocol_.make_replica(context);
  started.replica->start();
}

void ScriptedCluster::crash(NodeNumber server) {
  ++node(server).crashes;
  node(server).replica.reset();
  node(server).addresses.clear();
}

void ScriptedCluster::partition(const std::set<NodeNumber>& side) {
  for (const NodeNumber inside : side) {
    for (const auto& [other, ignored] : nodes_) {
      if (side.contains(other)) {
        continue;
      }
      block(inside, other);
      block(other, inside);
    }
  }
}

void ScriptedCluster::run_for(Duration duration) {
  const Duration end = now_ + duration;
  while (!actions_.empty() && actions_.begin()->first <= end) {
    run_next();
  }
  now_ = end;
}

void ScriptedCluster::run_next() {
  const auto action = actions_.extract(actions_.begin());
  now_ = action.key();
  action.mapped()();
}

void ScriptedCluster::transmit(NodeNumber from, NodeNumber to, const Message& message,
                               std::function<void()> on_arrival) {
  if (!message.is_periodic) {
    traffic_.push_back(fmt::format("{}>{} {}", from, to, message.type));
  }
  if (!blocked_.contains({from, to})) {
    actions_.emplace(now_ + delay_, std::move(on_arrival));
  }
}

void ScriptedCluster::submit(NodeNumber client, Request request) {
  Node& caller = node(client);
  caller.awaits_response = true;
  caller.client->submit(std::move(request), [&caller](std::optional<Response> response) {
    caller.awaits_response = false;
    caller.response = std::move(response);
  });
}

std::optional<Response> ScriptedCluster::await_response(NodeNumber client) {
  const Duration deadline = now_ + 10 * call_timeout_;
  while (node(client).awaits_response) {
    base::ensure(now_ < deadline && !actions_.empty(), "the client responds within ten call timeouts");
    run_next();
  }
  return node(client).response;
}

std::optional<Response> ScriptedCluster::execute(NodeNumber client, Request request) {
  submit(client, std::move(request));
  return await_response(client);
}

bool ScriptedCluster::send(NodeNumber client, std::string text) {
  const std::optional<Response> response = execute(client, message_from(client, std::move(text)));
  return response && !response->refusal;
}

std::optional<Message> ScriptedCluster::deliver(NodeNumber server, const Message& message) {
  const auto reply = std::make_shared<std::optional<Message>>();
  node(server).replica->handle(message, [reply](Message sent) { *reply = std::move(sent); });
  return *reply;
}

SQLite::Database& ScriptedCluster::database(NodeNumber server) { return node(server).database; }

Texts ScriptedCluster::texts(NodeNumber server) {
  Texts texts;
  for (const ChatMessage& message : ChatStore(database(server)).all_messages()) {
    texts.push_back(message.text);
  }
  return texts;
}

NodeNumber ScriptedCluster::leader_of(NodeNumber server) {
  return node(server).replica->leader().value_or(ServerId()).value();
}

std::map<NodeNumber, std::string> ScriptedCluster::addresses(NodeNumber server) {
  return node(server).addresses;
}

ScriptedCluster::Node& ScriptedCluster::node(NodeNumber number) {
  std::unique_ptr<Node>& found = nodes_[number];
  if (!found) {
    found = std::make_unique<Node>(*this, number);
  }
  return *found;
}

}  // namespace parley::lab
