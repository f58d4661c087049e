#include "lab/simulation/simulated_network.h"

#include <utility>

#include "raft/random.h"

namespace parley::lab {

struct SimulatedNetwork::Call {
  Node caller;
  // How often the caller had crashed when the call began. If the caller's crash count differs when the reply
  // arrives, the caller has crashed during the call, and the reply is dropped.
  std::uint32_t caller_crashes = 0;
  bool is_periodic = false;
  ReplyHandler on_reply;  // Empty once the call has finished.
};

struct SimulatedNetwork::Packet {
  Node from;
  Node to;
  Message message;
  bool is_reply = false;
  std::shared_ptr<Call> call;
  std::optional<std::size_t> event;
};

class SimulatedNetwork::Endpoint final : public Environment {
 public:
  Endpoint(SimulatedNetwork& network, Node node, std::uint64_t seed)
      : network_(network), node_(node), random_(seed) {}

  void call(ServerId server, Message request, ReplyHandler on_reply) override {
    auto pending = std::make_shared<Call>(Call{.caller = node_,
                                               .caller_crashes = crashes,
                                               .is_periodic = request.is_periodic,
                                               .on_reply = std::move(on_reply)});
    network_.queue_.schedule(now() + kCallTimeout, network_.queue_.cause(), [this, pending] {
      network_.finish(*pending, std::unexpected(CallFailure::outcome_unknown));
    });
    network_.send_request(node_, server, std::move(request), std::move(pending));
  }

  void send(ServerId server, Message message) override {
    network_.send_request(node_, server, std::move(message), nullptr);
  }

  void after(Duration delay, std::function<void()> action) override {
    network_.queue_.schedule(now() + delay, network_.queue_.cause(),
                             [this, crashes_before = crashes, action = std::move(action)] {
                               if (crashes == crashes_before) {
                                 action();
                               }
                             });
  }

  [[nodiscard]] Duration now() const override { return network_.queue_.now(); }
  [[nodiscard]] std::uint64_t random() override { return random_.next(); }

  void note(std::string_view phrase) override {
    if (network_.recorder_.is_recording()) {
      network_.recorder_.add(Note{.node = node_, .phrase = std::string(phrase)});
    }
  }

  Replica* replica = nullptr;  // Null for a client, and for a server that is down.
  std::uint32_t crashes = 0;

 private:
  SimulatedNetwork& network_;
  Node node_;
  raft::Random random_;
};

SimulatedNetwork::SimulatedNetwork(std::uint64_t seed, EventQueue& queue, Recorder& recorder)
    : queue_(queue), recorder_(recorder), links_(seed) {
  for (std::size_t index = 0; index < kSimulatedNodes; ++index) {
    endpoints_.push_back(std::make_unique<Endpoint>(*this, node_at(index), derive_seed({seed, index})));
  }
}

SimulatedNetwork::~SimulatedNetwork() = default;

Environment& SimulatedNetwork::environment_of(Node node) { return endpoint_of(node); }

void SimulatedNetwork::connect(ServerId server, Replica& replica) { endpoint_of(server).replica = &replica; }

void SimulatedNetwork::disconnect(ServerId server) {
  Endpoint& endpoint = endpoint_of(server);
  endpoint.replica = nullptr;
  ++endpoint.crashes;
}

std::uint32_t SimulatedNetwork::messages_caused_by(std::size_t operation) const {
  return operation < messages_by_operation_.size() ? messages_by_operation_[operation] : 0;
}

void SimulatedNetwork::send_request(Node from, ServerId to, Message request, std::shared_ptr<Call> call) {
  transmit({.from = from, .to = to, .message = std::move(request), .call = std::move(call)});
}

void SimulatedNetwork::send_reply(ServerId from, Message reply, const std::shared_ptr<Call>& call) {
  reply.is_periodic = reply.is_periodic || call->is_periodic;
  transmit({.from = from, .to = call->caller, .message = std::move(reply), .is_reply = true, .call = call});
}

void SimulatedNetwork::transmit(Packet packet) {
  const Message& message = packet.message;
  const Duration arrival = links_.reserve_arrival(packet.from, packet.to, message.type, queue_.now());
  Cause cause;
  if (!message.is_periodic) {
    ++messages_sent_;
    cause = {.operation = queue_.cause().operation, .hops = queue_.cause().hops + 1};
  }
  if (cause.operation) {
    if (*cause.operation >= messages_by_operation_.size()) {
      messages_by_operation_.resize(*cause.operation + 1);
    }
    ++messages_by_operation_[*cause.operation];
  }
  const bool is_cut = links_.is_cut(packet.from, packet.to);
  if (recorder_.is_recording()) {
    packet.event = recorder_.add(Transmission{.from = packet.from,
                                              .to = packet.to,
                                              .type = message.type,
                                              .is_reply = packet.is_reply,
                                              .is_periodic = message.is_periodic,
                                              .arrives_at = arrival,
                                              .is_lost = is_cut});
  }
  if (is_cut) {
    return;
  }
  queue_.schedule(arrival, cause, [this, packet = std::move(packet)]() mutable {
    if (links_.is_cut(packet.from, packet.to)) {
      recorder_.mark_lost(packet.event);
    } else if (packet.is_reply) {
      deliver_reply(packet);
    } else {
      deliver_request(packet);
    }
  });
}

void SimulatedNetwork::deliver_request(Packet& packet) {
  Replica* const replica = endpoint_of(packet.to).replica;
  if (replica == nullptr) {
    recorder_.mark_lost(packet.event);
    if (packet.call) {
      refuse_connection(packet);
    }
    return;
  }
  replica->handle(packet.message, [this, server = std::get<ServerId>(packet.to),
                                   call = std::move(packet.call)](Message reply) {
    if (call) {
      send_reply(server, std::move(reply), call);
    }
  });
}

void SimulatedNetwork::deliver_reply(Packet& packet) {
  if (endpoint_of(packet.to).crashes != packet.call->caller_crashes) {
    recorder_.mark_lost(packet.event);
  }
  finish(*packet.call, std::move(packet.message));
}

void SimulatedNetwork::refuse_connection(const Packet& request) {
  queue_.schedule(
      links_.reserve_arrival(request.to, request.from, request.message.type, queue_.now()), queue_.cause(),
      [this, call = request.call] { finish(*call, std::unexpected(CallFailure::not_delivered)); });
}

void SimulatedNetwork::finish(Call& call, CallResult reply) {
  const ReplyHandler on_reply = std::exchange(call.on_reply, nullptr);
  if (on_reply && endpoint_of(call.caller).crashes == call.caller_crashes) {
    on_reply(std::move(reply));
  }
}

}  // namespace parley::lab
