// The interface between a replication protocol and the environment that runs it.
//
// A protocol consists of a Replica, which runs on each server, and a Client. Both are deterministic state
// machines: they reach the network, the clock and random numbers only through an Environment. The same code
// therefore runs in the simulator and over TCP.
//
// Everything runs on one thread. An environment never invokes a callback from inside the call that registered
// it. When a server crashes, its Replica is destroyed, and its pending callbacks are dropped. A crash happens
// only between callbacks, and only the server's database survives it.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/strong_id.h"
#include "lab/chat/requests.h"

namespace SQLite {  // NOLINT(readability-identifier-naming): the library chose this name.
class Database;
}  // namespace SQLite

namespace parley::lab {

using ServerId = base::StrongId<struct ServerTag, std::uint32_t>;  // The first server has the id 1.
using Duration = std::chrono::milliseconds;

// The default for Environment::call_timeout(). Over TCP, --call-timeout-ms can set another timeout.
inline constexpr Duration kCallTimeout{200};

struct Message {
  std::string type;  // Such as "Heartbeat". Diagrams label the message's arrow with it.
  std::string json;  // The message's fields.
  // True for periodic traffic, such as heartbeats. Diagrams hide it, and the cost of a write excludes it.
  bool is_periodic = false;
};

enum class CallFailure : std::uint8_t {
  not_delivered,  // The server will never receive the request, for example because it refused the connection.
  outcome_unknown  // The server may have executed the request, or may still do so.
};

using CallResult = std::expected<Message, CallFailure>;
using ReplyHandler = std::function<void(CallResult)>;
// Sends the reply to a call. It may be kept and invoked later, at most once.
using Responder = std::function<void(Message)>;

class Environment {
 public:
  virtual ~Environment() = default;

  // Sends a request and invokes `on_reply` exactly once. A call to a server that is down fails with
  // `not_delivered` after one round trip. A call across a partition fails after the call timeout. That
  // failure is `not_delivered` if the environment knows that the request was never sent, and
  // `outcome_unknown` otherwise.
  virtual void call(ServerId server, Message request, ReplyHandler on_reply) = 0;
  // A call fails if its reply has not arrived after this time. A node sometimes has to wait until another
  // node has finished its own calls, for example in an election. A protocol should derive the length of such
  // a wait from this value.
  [[nodiscard]] virtual Duration call_timeout() const { return kCallTimeout; }
  // Sends a message that needs no reply, and that may be lost.
  virtual void send(ServerId server, Message message) = 0;
  virtual void after(Duration delay, std::function<void()> action) = 0;

  // The time of day. All clocks in the simulator agree.
  [[nodiscard]] virtual Duration now() const = 0;
  [[nodiscard]] virtual std::uint64_t random() = 0;

  // Reports an event for diagrams and logs, as a phrase that follows the node's name: "becomes the leader".
  virtual void note(std::string_view phrase) = 0;

  // Records the address of a server that joined at run time, so that this node can call that server.
  // `address` comes from the new server's ReplicaContext::address, and is opaque to the protocol. The replica
  // calls this method again after each restart. The method does nothing if the environment already has an
  // address for the server. An unusable `address` causes no exception, but the server then cannot be called.
  virtual void learn_address(ServerId /*server*/, std::string_view /*address*/) {}
};

class Replica {
 public:
  virtual ~Replica() = default;

  // Starts the replica. Called once for each Replica object: when its server first starts, or when it
  // restarts.
  virtual void start() = 0;
  // Handles a request from a client or from another server. If the request is malformed, throws
  // std::exception without changing anything.
  virtual void handle(const Message& request, Responder respond) = 0;
  // Returns the server that this replica believes to be the leader, for display.
  [[nodiscard]] virtual std::optional<ServerId> leader() const = 0;
};

// Receives the response to a request, or nullopt if the client gave up. A write without a response may or may
// not have taken effect.
using ResponseHandler = std::function<void(std::optional<Response>)>;

class Client {
 public:
  virtual ~Client() = default;

  // Executes a request and invokes `on_response` exactly once, within a bounded time. The caller must wait
  // for the response before it submits the next request.
  virtual void submit(Request request, ResponseHandler on_response) = 0;
};

// Everything that a protocol needs to create a replica. The environment and the database outlive the replica.
struct ReplicaContext {
  ServerId self;
  std::vector<ServerId> servers;  // The servers that are known at the start, including `self`, in id order.
  Environment& environment;
  SQLite::Database& database;  // Empty at the first start. The replica keeps the chat in it with a ChatStore.
  // The address at which other servers reach this server, such as "10.0.0.4:7004". It is empty in the
  // simulator. The write-to-all protocol uses the address when this server joins a running cluster. To join,
  // this server must start with a new id, and `servers` must include at least one running server. The other
  // servers then receive this address, and pass it to Environment::learn_address().
  std::string address = {};
};

struct ClientContext {
  std::vector<ServerId> servers;  // In id order.
  Environment& environment;
};

struct Protocol {
  std::string_view name;   // For flags and trace files, such as "write-to-all".
  std::string_view title;  // For people, such as "Write to all".
  std::unique_ptr<Replica> (*make_replica)(const ReplicaContext& context);
  std::unique_ptr<Client> (*make_client)(const ClientContext& context);
};

}  // namespace parley::lab
