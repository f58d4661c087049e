// SimulatedNetwork provides the Environment of every simulated server and client: it carries their messages,
// runs their timers, and drops the callbacks of a server that has crashed. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "lab/protocol/protocol.h"
#include "lab/simulation/event_queue.h"
#include "lab/simulation/links.h"
#include "lab/simulation/recorder.h"

namespace parley::lab {

class SimulatedNetwork {
 public:
  SimulatedNetwork(std::uint64_t seed, EventQueue& queue, Recorder& recorder);
  SimulatedNetwork(const SimulatedNetwork&) = delete;
  SimulatedNetwork& operator=(const SimulatedNetwork&) = delete;
  ~SimulatedNetwork();

  [[nodiscard]] Environment& environment_of(Node node);
  [[nodiscard]] Links& links() { return links_; }

  // Delivers the server's messages to `replica` from now on.
  void connect(ServerId server, Replica& replica);
  // Drops the server's timers and pending calls. Messages that it has already sent still arrive.
  void disconnect(ServerId server);

  // These methods return the total number of messages that were sent, and the number that one operation
  // caused. Periodic messages, such as heartbeats, are not counted.
  [[nodiscard]] std::size_t messages_sent() const { return messages_sent_; }
  [[nodiscard]] std::uint32_t messages_caused_by(std::size_t operation) const;

 private:
  class Endpoint;
  struct Call;
  struct Packet;

  // `call` is null for a message that needs no reply.
  void send_request(Node from, ServerId to, Message request, std::shared_ptr<Call> call);
  void deliver_request(Packet& packet);
  void send_reply(ServerId from, Message reply, const std::shared_ptr<Call>& call);
  void deliver_reply(Packet& packet);
  void refuse_connection(const Packet& request);
  void transmit(Packet packet);
  // Invokes the call's handler, unless the call has already finished or the caller has crashed.
  void finish(Call& call, CallResult reply);
  [[nodiscard]] Endpoint& endpoint_of(Node node) { return *endpoints_[node_index(node)]; }

  EventQueue& queue_;
  Recorder& recorder_;
  Links links_;
  std::vector<std::unique_ptr<Endpoint>> endpoints_;
  std::size_t messages_sent_ = 0;
  std::vector<std::uint32_t> messages_by_operation_;
};

}  // namespace parley::lab
