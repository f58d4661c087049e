// ScriptedCluster runs a protocol's replicas and two clients in virtual time, with a uniform network delay.
// Unlike the lab's simulator, it lets a test submit every kind of request, pass a message directly to a
// replica, and add servers later.
#pragma once

#include <SQLiteCpp/Database.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lab/chat/chat_store.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

// Identifies a server or a client. A server's number is its id, and the clients' numbers start at 101.
using NodeNumber = std::uint32_t;
inline constexpr NodeNumber kAlice = 101;
inline constexpr NodeNumber kBob = 102;

inline constexpr Duration kScriptedDelay{5};

using Texts = std::vector<std::string>;

[[nodiscard]] Credentials credentials_of(NodeNumber client);
[[nodiscard]] SendMessage message_from(NodeNumber client, std::string text);

class ScriptedCluster {
 public:
  // Starts three servers, and creates the accounts "alice" and "bob". Each client has then made one request.
  explicit ScriptedCluster(std::string_view protocol);
  ~ScriptedCluster();

  // Starts the server with `known_servers` as its list of servers. Server N has the address "host-N".
  void start(NodeNumber server, const std::vector<NodeNumber>& known_servers = {1, 2, 3});
  void crash(NodeNumber server);
  // Drops the messages that travel from one node to the other.
  void block(NodeNumber from, NodeNumber to) { blocked_.emplace(from, to); }
  void partition(const std::set<NodeNumber>& side);
  void heal() { blocked_.clear(); }
  // Replaces kScriptedDelay and kCallTimeout for all later messages and calls.
  void slow_down(Duration delay, Duration call_timeout) {
    delay_ = delay;
    call_timeout_ = call_timeout;
  }

  void run_for(Duration duration);
  void settle() { run_for(Duration(2000)); }
  [[nodiscard]] Duration now() const { return now_; }

  void submit(NodeNumber client, Request request);
  std::optional<Response> await_response(NodeNumber client);
  std::optional<Response> execute(NodeNumber client, Request request);
  // Sends a chat message as `client`, and returns true if the message was acknowledged.
  bool send(NodeNumber client, std::string text);
  // Passes a message directly to a replica, and returns the reply if the replica responds at once.
  std::optional<Message> deliver(NodeNumber server, const Message& message);

  [[nodiscard]] SQLite::Database& database(NodeNumber server);
  [[nodiscard]] ChatSnapshot chat(NodeNumber server) { return ChatStore(database(server)).snapshot(); }
  [[nodiscard]] Texts texts(NodeNumber server);
  // Returns the server that `server` regards as the leader, or 0 if there is none.
  [[nodiscard]] NodeNumber leader_of(NodeNumber server);
  // Returns the addresses of other servers that `server` has learned and passed to its environment since its
  // last start.
  [[nodiscard]] std::map<NodeNumber, std::string> addresses(NodeNumber server);

  // Returns and forgets the requests and replies that were not periodic, each as "1>2 Election".
  Texts take_traffic() { return std::exchange(traffic_, {}); }
  // Returns and forgets the events that were reported through Environment::note(), each as "3 becomes the
  // leader".
  Texts take_notes() { return std::exchange(notes_, {}); }

 private:
  struct Node;
  Node& node(NodeNumber number);
  void run_next();
  void transmit(NodeNumber from, NodeNumber to, const Message& message, std::function<void()> on_arrival);

  const Protocol& protocol_;
  Duration now_{};
  Duration delay_ = kScriptedDelay;
  Duration call_timeout_ = kCallTimeout;
  std::map<NodeNumber, std::unique_ptr<Node>> nodes_;
  std::multimap<Duration, std::function<void()>> actions_;
  std::set<std::pair<NodeNumber, NodeNumber>> blocked_;
  Texts traffic_;
  Texts notes_;
};

}  // namespace parley::lab
