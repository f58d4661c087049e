// The record of one simulated run: what happened, and which promises the protocol broke. The simulator and
// the checkers produce it, and the diagrams and the narration present it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "lab/chat/requests.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

// A network message that was sent at the event's time.
struct Transmission {
  Node from;
  Node to;
  std::string type;
  bool is_reply = false;
  bool is_periodic = false;
  Duration arrives_at{};  // For a lost message, the time at which it would have arrived.
  bool is_lost = false;   // The link was cut, or the receiver had crashed.
};
// The messages in a server's chat have changed. Both lists hold message texts.
struct StoreChange {
  ServerId server;
  std::vector<std::string> added;
  std::vector<std::string> removed;
};
// A client has begun to execute a request.
struct Invocation {
  User user = User::alice;
  std::optional<std::string> sent_text;  // Empty for a read.
  bool is_final_read = false;            // True for a read that the simulator makes to check the outcome.
};
// A client has finished a request.
struct Completion {
  User user = User::alice;
  std::optional<std::string> sent_text;  // Empty for a read.
  bool succeeded = false;                // If true for a send, the message is acknowledged.
  std::vector<std::string> listed;       // The texts that a successful read returned.
};
// A crash, restart, cut or heal has taken effect.
struct Fault {
  Action action;
};
// A remark in which a protocol describes what a node is doing. The protocol records it with
// Environment::note().
struct Note {
  Node node;
  std::string phrase;
};

struct Event {
  Duration time{};       // Since the first step.
  std::size_t step = 0;  // The step during which the event happened, as an index into RunRecord::steps.
  std::variant<Transmission, StoreChange, Invocation, Completion, Fault, Note> what;
};

struct ServerState {
  ServerId id;
  bool is_running = true;
  bool believes_it_leads = false;
  std::vector<ChatMessage> messages;  // In the order in which the server would list them.
};

// The state of the cluster after a step, once the simulator has run for the time that the step says to wait.
struct StepOutcome {
  std::vector<ServerState> servers;
  std::vector<std::pair<Node, Node>> cut_links;
};

enum class Promise : std::uint8_t { nothing_lost, nothing_twice, one_order, no_stale_read, replicas_equal };

struct Violation {
  Promise promise = Promise::nothing_lost;
  std::string explanation;  // One or two sentences that name the messages and the nodes.
  // The index of the event at which the promise was broken. For nothing_lost, it is the first of these that
  // exists:
  // - the event that removed the message's last copy;
  // - the end of the first final read that misses the message;
  // - the end of the last request.
  std::size_t event = 0;
};

// The simulator stops a run if the nodes send this many messages while no step begins and no request
// finishes. Periodic messages do not count.
inline constexpr std::size_t kStormMessages = 1000;

struct RunRecord {
  std::vector<Event> events;  // In the order of time.
  StepOutcome start;          // The state before the first step.
  // One outcome for each step of the schedule, followed by one for the epilogue. In the epilogue the
  // simulator lets the users' requests finish, heals the network, restarts each crashed server in turn, waits
  // for the servers to settle, and makes the final reads.
  std::vector<StepOutcome> steps;
  std::vector<Violation> violations;  // At most one for each promise.
  // The index of the step in which the simulator stopped the run. Set only if the run was stopped for making
  // no progress, as in an election storm. Any later steps, including the epilogue, then have no events and
  // repeat the outcome of the stopped step. If the run was stopped before the first step began, the index is
  // 0 and no step has events.
  std::optional<std::size_t> stopped_in_step;
};

}  // namespace parley::lab
