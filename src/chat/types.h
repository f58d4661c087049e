// The words of chat as types.
// Owned by: nobody, values. Any thread.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/strong_id.h"

namespace parley::chat {

using base::Position;

// An account's id is the position of the entry that created it: never used again.
using AccountId = base::StrongId<struct AccountIdTag>;
// The position of the conversation's first message.
using ConversationId = base::StrongId<struct ConversationIdTag>;
// A room is a conversation. Its id is the position that made it.
using RoomId = ConversationId;
// The position of the entry that sent it.
using MessageId = base::StrongId<struct MessageIdTag>;
// The position of the entry that began its upload.
using FileId = base::StrongId<struct FileIdTag>;
// Counts the passwords an account has had: 1 at creation.
using PasswordVersion = base::StrongId<struct PasswordVersionTag>;

// Determines which tables a state has and which rules commands follow (docs/state-machine.md).
enum class StateFormat : std::uint8_t { first = 1, teams = 2, files = 3, fourth = 4 };
inline constexpr StateFormat kNewestStateFormat = StateFormat::fourth;

// What is kept of a token (SHA-256 or BLAKE2b-256 of its 32 random bytes). The token itself is never stored.
struct SessionHash {
  std::array<std::uint8_t, 32> bytes{};
  auto operator<=>(const SessionHash&) const = default;
  [[nodiscard]] bool is_none() const { return *this == SessionHash{}; }
};

// Put on each command by the leader that appends it (docs/architecture.md, Time). The state machine has no
// other clock.
struct Stamp {
  std::int64_t cluster_time_ms = 0;  // decides expiry; never goes back; starts at 0 with the cluster
  std::int64_t wall_unix_ms = 0;     // sent_at, and the bound of new request ids; nothing else
  auto operator<=>(const Stamp&) const = default;
};

struct Account {
  AccountId id;
  std::string name;
  std::int64_t created_at_unix_ms = 0;
  bool operator==(const Account&) const = default;
};

// The beginning of a message.
struct Quote {
  MessageId id;      // none: there is no quote
  AccountId sender;  // none: the message is gone
  std::string sender_name;
  std::string text;
  std::int64_t sent_at_unix_ms = 0;
  bool operator==(const Quote&) const = default;
};

struct Reaction {
  std::string emoji;
  std::vector<AccountId> accounts;
  std::vector<std::string> names;  // of the first
  bool operator==(const Reaction&) const = default;
};

// What its sender says of a file.
struct FileLabel {
  std::string name;  // empty: it is gone
  std::string media_type;
  std::uint64_t size_bytes = 0;
  std::uint32_t width = 0;
  std::uint32_t height = 0;
  std::uint32_t preview_bytes = 0;
  bool operator==(const FileLabel&) const = default;
};
struct File {
  FileId id;
  FileLabel label;
  bool operator==(const File&) const = default;

  [[nodiscard]] bool is_gone() const { return label.name.empty(); }
};

// What most messages do not have.
struct MessageDetails {
  Position version;  // of its last change
  Quote reply_to;
  std::int64_t edited_at_unix_ms = 0;
  bool is_retracted = false;
  bool is_pinned = false;
  std::vector<Reaction> reactions;
  std::vector<AccountId> mentioned;  // none among them: everybody
  std::vector<File> files;
  bool operator==(const MessageDetails&) const = default;
};

// Shared by its holders, and compared by value.
template <class T>
struct Shared : std::shared_ptr<const T> {
  Shared() = default;
  explicit Shared(T value) : std::shared_ptr<const T>(std::make_shared<const T>(std::move(value))) {}
  bool operator==(const Shared& other) const {
    return *this && other ? **this == *other : this->get() == other.get();
  }
};
using SharedDetails = Shared<MessageDetails>;

struct Message {
  MessageId id;
  ConversationId conversation;
  AccountId sender;
  AccountId recipient;  // none: a room
  std::string sender_name;
  std::string recipient_name;  // or the room's
  std::string body;
  std::int64_t sent_at_unix_ms = 0;
  bool read = false;
  std::string request_id;  // text form; only in its author's views
  SharedDetails details;
  bool operator==(const Message&) const = default;

  // About, in memory or in an answer.
  [[nodiscard]] std::size_t size_bytes() const {
    constexpr std::size_t kFixedBytes = 256;
    constexpr std::size_t kDetailBytes = 1'024;
    return kFixedBytes + body.size() +
           (details ? kDetailBytes * (1 + details->reactions.size() + details->files.size()) : 0);
  }
};

}  // namespace parley::chat
