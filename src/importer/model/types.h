// The contents of an export, in a form that does not depend on the chat that made the export.
//
// A *key* identifies a person, a conversation or a message in the source chat. A later export of the same
// chat yields the same keys, except for keys that contain a name that has changed. An *id* is an index into
// one of the Directory's lists, counted from 1, and is valid only for the export being read.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/strong_id.h"

namespace parley::importer {

using PersonId = base::StrongId<struct PersonTag, std::uint32_t>;
using ConversationId = base::StrongId<struct ConversationTag, std::uint32_t>;

// The start of the year 10000. A message's time must be earlier, because the API cannot represent later
// times.
inline constexpr std::int64_t kEndOfUnixTime_s = 253'402'300'800;

struct File {
  std::string name;
  std::uint64_t size_bytes = 0;
  // Either `archive_path` or `download_url` is set. The URL may contain an access token, so never print it or
  // write it to the Raft log.
  std::string archive_path;
  std::string download_url;
  std::string media_type;  // If empty, the node derives the type from the name.

  bool operator==(const File&) const = default;
};

struct Person {
  std::string key;
  std::string name;  // The account name.
  std::string display_name;
  std::string about;
  bool is_bot = false;
  bool is_disabled = false;
  std::optional<File> picture;
  // If not empty, this text identifies the person across exports in place of `key`. It is set for export
  // formats in which `key` is a user name, because names can change.
  std::string identity;
  // Set only if this person represents an additional name under which a Slack integration posts. The value is
  // the `key` of the integration's bot. Although `is_bot` is true, such a person is imported as a disabled
  // ordinary account, so that it does not count towards the chat's limit on bots.
  std::string integration_key;
  // True if the profile differs from the one that an earlier import stored. The Directory sets this.
  bool has_changed = false;
  std::uint32_t fingerprint = 0;  // A checksum of the profile as the export has it, which the Directory sets.
};

enum class ConversationKind : std::uint8_t { public_room, private_room, group, direct };

struct Conversation {
  std::string key;
  ConversationKind kind = ConversationKind::private_room;
  std::string name;  // Empty for a group or a direct conversation.
  std::string topic;
  bool is_archived = false;
  std::set<PersonId> members;
  std::set<PersonId> owners;    // A subset of `members`.
  std::set<PersonId> departed;  // The `members` of a group who have left it.
  bool hides_past = false;
  // For a room that hides its past, maps a member to a sequence number. That member sees only the messages
  // whose Message::sequence is higher than this number.
  std::map<PersonId, std::int64_t> visible_after;
  std::optional<File> picture;
  // True if the source chat identifies the conversation only by its people. `key` then consists of a prefix
  // that ends in a colon, followed by the keys of those people. An example is "people:ann,bob".
  bool is_identified_by_people = false;

  [[nodiscard]] bool is_room() const {
    return kind == ConversationKind::public_room || kind == ConversationKind::private_room;
  }
};

struct EarlierText {
  std::string text;
  std::int64_t written_at_unix_us = 0;
};

// The parts of a message that only Parley's own exports have.
struct MessageExtras {
  std::string quoted_key;
  std::vector<EarlierText> earlier_texts;
  bool is_retracted = false;
  PersonId hidden_from;  // The person who has deleted a direct message from their own view.

  [[nodiscard]] bool empty() const {
    return quoted_key.empty() && earlier_texts.empty() && !is_retracted && hidden_from.is_none();
  }
};

struct Message {
  ConversationId conversation;
  std::string key;  // Unique within the conversation.
  PersonId author;
  // Messages are sorted by this number first, and by their time second. It is zero if the source chat sorts
  // only by time.
  std::int64_t sequence = 0;
  std::int64_t sent_at_unix_us = 0;
  std::int64_t edited_at_unix_us = 0;  // Zero if the message was never edited.
  std::string text;                    // In Parley's Markdown.
  std::string thread_key;              // For a reply, the key of the thread's first message. Otherwise empty.
  bool is_also_in_conversation = false;  // Whether a reply is also shown outside its thread.
  bool is_pinned = false;
  std::map<std::string, std::set<PersonId>> reactions;  // By emoji.
  std::vector<File> files;
  MessageExtras extras;
  // Set only for a reply whose thread's first message is missing from the export. This field then holds the
  // key of that first message, and `thread_key` is empty. If an earlier import has added the first message,
  // the reply is still imported into its thread. Otherwise the reply is imported as an ordinary message.
  std::string absent_thread_key;
  // An improved conversion of the message's text, or empty. `text` itself must be converted as in earlier
  // releases, because a repeated import must produce the same keys. Keys depend on `text` in two ways: its
  // checksum distinguishes two messages with the same key, and its length decides how the message is split.
  // fit_to_limits() replaces `text` with this field, unless either of the two is too long for one message.
  std::string corrected_text;
};

}  // namespace parley::importer
