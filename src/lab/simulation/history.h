// A history holds the users' sends and reads in one run, and the final contents of the servers' databases.
// The checkers base their verdicts on nothing else, so they cannot favour a protocol.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lab/simulation/run_record.h"

namespace parley::lab {

// One send or read.
struct Operation {
  User user = User::alice;
  std::optional<std::string> sent_text;  // Empty for a read.
  bool is_final_read = false;
  // When the operation began and ended, as sequence numbers that count every beginning and every end in the
  // run. Unlike times, two of them are never equal, so their order is always defined.
  std::size_t began_at = 0;
  std::size_t ended_at = 0;  // Stays 0 until the operation has finished, whether it succeeds or fails.
  bool succeeded = false;
  std::vector<std::string> listed;  // The texts that a successful read returned.
  // The index of this operation's Completion in RunRecord::events, if the run was recorded.
  std::size_t completion_event = 0;

  // The number of network messages that the operation caused. Periodic ones, such as heartbeats, do not
  // count.
  std::uint32_t messages = 0;
  // The number of messages on the causal chain from the request to the response. Empty if something else
  // triggered the response, such as a heartbeat or another operation.
  std::optional<std::uint32_t> hops;
};

struct History {
  std::vector<Operation> operations;  // In the order in which they began.
  // The state of the servers at the end of the run. Empty if the simulator stopped the run early.
  std::vector<ServerState> final_servers;
};

[[nodiscard]] inline std::vector<std::string> texts_of(const std::vector<ChatMessage>& messages) {
  std::vector<std::string> texts;
  texts.reserve(messages.size());
  for (const ChatMessage& message : messages) {
    texts.push_back(message.text);
  }
  return texts;
}

}  // namespace parley::lab
