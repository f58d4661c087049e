// The basic value types of the chat: ids, accounts, messages and files.
//
// Throughout this layer, an id is "none" if it has its default value of zero (see is_none()).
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

// The position of the entry that created the account. An id is never reused.
using AccountId = base::StrongId<struct AccountIdTag>;
// For a direct conversation, the position of its first message, or of the import command that created the
// conversation.
using ConversationId = base::StrongId<struct ConversationIdTag>;
// A room is a kind of conversation. Its id is the position of the entry that created the room.
using RoomId = ConversationId;
// The position of the entry that sent or imported the message.
using MessageId = base::StrongId<struct MessageIdTag>;
// The position of the entry that began the file's upload.
using FileId = base::StrongId<struct FileIdTag>;
// The version of an account's password. It starts at 1 when the account gets a password, and increases with
// each change. It is none while the account has no password. A bot never has one.
using PasswordVersion = base::StrongId<struct PasswordVersionTag>;

// Determines which tables a state has and which rules commands follow (docs/state-machine.md). Each name
// gives the format's number and its main addition. A format can also change other rules.
enum class StateFormat : std::uint8_t {
  v1 = 1,
  v2_rooms = 2,
  v3_files = 3,
  v4_rule_changes = 4,
  v5_activity = 5,
  v6_cluster_records = 6,
  v7_integrations = 7,
  v8_imports = 8,
  v9_logins_and_erasure = 9,
};
inline constexpr StateFormat kNewestStateFormat = StateFormat::v9_logins_and_erasure;

// Identifies a session. It is the SHA-256 hash of the 32 random bytes in the session's token. The token
// itself is never stored. A bot's token has the same format, and its hash takes the place of a session.
struct SessionHash {
  std::array<std::uint8_t, 32> bytes{};
  auto operator<=>(const SessionHash&) const = default;
  [[nodiscard]] bool is_none() const { return *this == SessionHash{}; }
};

// The times that the leader adds to a command when it appends the command to the log (docs/architecture.md,
// Time). The state machine has no other clock.
struct Timestamp {
  // Decides when sessions, links, uploads and stored results expire. Messages expire by the retention clock.
  // Cluster time is 0 when the cluster is bootstrapped, and never decreases.
  std::int64_t cluster_time_ms = 0;
  // Provides the dates that users see, and limits how far in the future the time in a request id may be. The
  // period in which a message can be edited is also measured in wall time, and the retention clock follows
  // wall time.
  std::int64_t wall_unix_ms = 0;
  auto operator<=>(const Timestamp&) const = default;
};

struct Account {
  AccountId id;
  std::string name;
  std::int64_t created_at_unix_ms = 0;
  bool operator==(const Account&) const = default;
};

// The beginning of a message, as it is shown in a reply or as a room's last message.
struct Quote {
  MessageId id;      // None if there is no quote.
  AccountId sender;  // None if the quoted message no longer exists or is hidden from the viewer.
  std::string sender_name;
  std::string text;
  std::int64_t sent_at_unix_ms = 0;
  // Set only in a quote that several viewers share, as in an event. It lists which of a direct conversation's
  // accounts cannot see the quoted message. Those accounts must get only the quote's `id`.
  std::vector<AccountId> hidden_from;
  bool operator==(const Quote&) const = default;
};

// All reactions to one message that use the same emoji.
struct Reaction {
  std::string emoji;
  std::vector<AccountId> accounts;
  std::vector<std::string> names;  // The names of the first base::kMaxNamesShown of `accounts`.
  bool operator==(const Reaction&) const = default;
};

// The properties of a file, as declared by its uploader.
struct FileMetadata {
  std::string name;  // Empty if the file was deleted.
  std::string media_type;
  std::uint64_t size_bytes = 0;
  std::uint32_t width = 0;
  std::uint32_t height = 0;
  std::uint32_t preview_bytes = 0;
  bool operator==(const FileMetadata&) const = default;
};
struct File {
  FileId id;
  FileMetadata metadata;
  bool operator==(const File&) const = default;

  [[nodiscard]] bool is_deleted() const { return metadata.name.empty(); }
};

// Summarizes the replies in the thread that a message starts.
struct ThreadSummary {
  std::uint32_t reply_count = 0;
  std::vector<AccountId> participants;  // The first kMaxAccountsInSummary accounts that replied.
  Quote last_reply;                     // Has only its id if the viewer cannot see the reply.
  bool operator==(const ThreadSummary&) const = default;
};

// The optional parts of a message. They are stored separately because most messages have none of them.
struct MessageDetails {
  Position version;  // The position of the last change to the message, or none if it is unchanged.
  Quote reply_to;
  std::int64_t edited_at_unix_ms = 0;
  bool is_retracted = false;
  bool is_pinned = false;
  std::vector<Reaction> reactions;
  std::vector<AccountId> mentioned;  // The mentioned accounts or, for @all, only the id zero.
  std::vector<File> files;
  MessageId thread_id;  // For a reply in a thread, the thread's first message.
  bool is_thread_only = false;
  std::optional<ThreadSummary> thread;  // Present if the message starts a thread that has replies.
  bool mentions_here = false;
  bool operator==(const MessageDetails&) const = default;
};

// A shared pointer to an immutable value. Unlike std::shared_ptr, == compares the values.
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
  AccountId recipient;  // None for a message in a room.
  std::string sender_name;
  std::string recipient_name;  // For a message in a room, the room's name.
  std::string body;
  std::int64_t sent_at_unix_ms = 0;
  bool read = false;
  // The request id of the send, as text. Only the message's author may see it, so a query leaves it empty for
  // other viewers. An event contains the id, which must be removed before the event is sent to anyone but the
  // author. Empty for an imported message.
  std::string request_id;
  SharedDetails details;
  bool is_from_bot = false;  // Whether the sender is a bot. That includes all messages from hooks.
  bool operator==(const Message&) const = default;

  // Estimates the message's size in memory or in a response.
  [[nodiscard]] std::size_t size_bytes() const {
    constexpr std::size_t kFixedBytes = 256;
    constexpr std::size_t kDetailBytes = 1'024;
    constexpr std::size_t kMentionBytes = 24;
    if (!details) {
      return kFixedBytes + body.size();
    }
    const std::size_t parts = (details->thread ? 2 : 1) + details->reactions.size() + details->files.size();
    return kFixedBytes + body.size() + kDetailBytes * parts + kMentionBytes * details->mentioned.size();
  }
};

}  // namespace parley::chat
