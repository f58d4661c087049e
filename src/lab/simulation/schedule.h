// A schedule lists what the users do and which faults occur during one simulated run. It names no protocol,
// so every protocol can be run under the same schedule.
//
// A run has three servers and two clients, Alice and Bob, who write to each other. Their accounts exist
// before the first step.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "lab/protocol/protocol.h"

namespace parley::lab {

inline constexpr std::uint32_t kSimulatedServers = 3;

enum class User : std::uint8_t { alice, bob };

// A server or a client.
using Node = std::variant<ServerId, User>;

// The user sends a message to the other user. No two messages in a schedule have the same text, so the
// checkers can identify a message by its text. A user who is waiting for a response queues further requests.
struct SendStep {
  User user = User::alice;
  std::string text;
  bool operator==(const SendStep&) const = default;
};
// The user lists the conversation.
struct ReadStep {
  User user = User::alice;
  bool operator==(const ReadStep&) const = default;
};
// Crashes a server. Has no effect if the server is already down.
struct CrashStep {
  ServerId server;
  bool operator==(const CrashStep&) const = default;
};
// Starts a crashed server again. Has no effect if the server is running.
struct RestartStep {
  ServerId server;
  bool operator==(const RestartStep&) const = default;
};
// Partitions the network: cuts every link between the nodes in `side` and all other nodes. Links that were
// already cut stay cut.
struct CutStep {
  std::vector<Node> side;
  bool operator==(const CutStep&) const = default;
};
// Restores all links.
struct HealStep {
  bool operator==(const HealStep&) const = default;
};

using Action = std::variant<SendStep, ReadStep, CrashStep, RestartStep, CutStep, HealStep>;

// This wait is normally long enough for a protocol to finish an election and a request.
inline constexpr Duration kSettlingWait{2000};

struct Step {
  Action action;
  // The time until the next step. A short wait makes the next step overlap with this one.
  Duration wait = kSettlingWait;
  bool operator==(const Step&) const = default;
};

struct Schedule {
  std::uint64_t seed = 0;  // Determines the network's delays and the protocols' random numbers.
  std::vector<Step> steps;
  bool operator==(const Schedule&) const = default;
};

}  // namespace parley::lab
