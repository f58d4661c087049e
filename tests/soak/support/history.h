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

// Each message of a run has a unique number, which its body contains. message_number_of() returns 0 for a
// body that body_of() did not produce.
using Text = std::uint64_t;
[[nodiscard]] std::string body_of(Text text);
[[nodiscard]] Text text_of(const std::string& body);

using PersonNumber = std::uint32_t;

struct SeenMessage {
  std::uint64_t id = 0;
  Text text = 0;
  bool is_read = false;
  bool operator==(const SeenMessage&) const = default;
};

struct Sent {
  PersonNumber recipient = 0;
  Text text = 0;
};
struct MarkedRead {
  std::vector<std::uint64_t> asked;
  // The ids that the call applied to. Empty if a log entry refused the call.
  std::vector<std::uint64_t> done;
};
struct Deleted {
  std::vector<std::uint64_t> asked;
  std::vector<std::uint64_t> done;
};
// A read of the newest messages of a conversation, newest first.
struct ReadConversation {
  PersonNumber peer = 0;
  std::size_t at_most = 0;
  std::vector<SeenMessage> seen;
};
struct CountedUnread {
  std::uint64_t total = 0;
};

struct Operation {
  PersonNumber person = 0;
  std::chrono::steady_clock::time_point began;
  std::chrono::steady_clock::time_point ended;
  // For a write, the position at which it took effect. For a read, the position of the state that it saw.
  std::uint64_t position = 0;
  std::variant<Sent, MarkedRead, Deleted, ReadConversation, CountedUnread> what;

  [[nodiscard]] bool is_write() const { return what.index() <= 2; }
};

// For each user, the messages received and not deleted, oldest first, as one node stores them.
using Inboxes = std::map<PersonNumber, std::vector<SeenMessage>>;

}  // namespace parley::testing
