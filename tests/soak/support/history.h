// The types that make up a history: the operations that clients performed and the responses that they
// received, each with its start and end time and its position in the log.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

namespace parley::testing {

// Each message of a run has a unique number, which its body contains. message_number_of() returns 0 unless
// the body begins with a text that body_of() produces.
using MessageNumber = std::uint64_t;
[[nodiscard]] std::string body_of(MessageNumber number);
[[nodiscard]] MessageNumber message_number_of(const std::string& body);

using UserNumber = std::uint32_t;

struct SeenMessage {
  std::uint64_t id = 0;
  MessageNumber number = 0;
  bool is_read = false;
  bool operator==(const SeenMessage&) const = default;
};

struct Sent {
  UserNumber recipient = 0;
  MessageNumber number = 0;
};
struct MarkedRead {
  std::vector<std::uint64_t> requested_ids;
  // The ids in the response, including messages that were already read. Empty if the command was refused.
  std::vector<std::uint64_t> applied_ids;
};
struct Deleted {
  std::vector<std::uint64_t> requested_ids;
  std::vector<std::uint64_t> applied_ids;
};
// A read of the newest messages of a conversation, newest first.
struct ReadConversation {
  UserNumber peer = 0;
  std::size_t limit = 0;
  std::vector<SeenMessage> seen;
};
struct CountedUnread {
  std::uint64_t total = 0;
};

struct Operation {
  UserNumber user = 0;
  std::chrono::steady_clock::time_point began;
  std::chrono::steady_clock::time_point ended;
  // For a write, the position at which it took effect. For a read, the position of the state that it saw.
  std::uint64_t position = 0;
  std::variant<Sent, MarkedRead, Deleted, ReadConversation, CountedUnread> details;

  [[nodiscard]] bool is_write() const { return details.index() <= 2; }
};

// For each user, the messages received and not deleted, oldest first, as one node stores them.
using Inboxes = std::map<UserNumber, std::vector<SeenMessage>>;

}  // namespace parley::testing
