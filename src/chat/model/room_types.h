// Value types for rooms, profiles and changes to messages. The enumerators' numbers are also used in the log
// and in the API, so they must not change.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chat/model/types.h"

namespace parley::chat {

// A name as it is displayed, with a normalized key for comparing and searching. The key is computed before
// the command is proposed, because nodes may have different versions of the Unicode tables. If each node
// computed the key itself, the nodes could store different keys.
struct NormalizedName {
  std::string shown;
  std::string key;
  bool operator==(const NormalizedName&) const = default;
};

enum class MemberChange : std::uint8_t { none = 0, add = 1, remove = 2, make_owner = 3, make_member = 4 };
enum class MessageChange : std::uint8_t {
  edit = 1,
  retract = 2,
  react = 3,
  unreact = 4,
  pin = 5,
  unpin = 6,
  delete_file = 7,  // Occurs only in events, never in a ChangeMessage command.
};

struct Room {
  RoomId id;
  std::string name;
  std::string topic;
  bool by_invitation = false;  // Whether the room is private.
  bool hides_past = false;     // Whether new members see only the messages sent after they joined.
  bool is_archived = false;
  std::uint32_t member_count = 0;
  // Whether every enabled account, except for bots, joins the room automatically.
  bool is_default = false;
  std::vector<AccountId> group_accounts;  // For a group, the accounts that it was created for, in id order.
  bool operator==(const Room&) const = default;

  // A group is a private room without owners, which is identified by its set of accounts.
  [[nodiscard]] bool is_group() const { return !group_accounts.empty(); }
};

// Reports that accounts joined a room, or were added to it.
struct JoinNotice {
  Position position;
  std::int64_t at_unix_ms = 0;
  std::vector<AccountId> accounts;  // The first kMaxAccountsInSummary of the `count` accounts.
  std::uint32_t count = 0;
  bool operator==(const JoinNotice&) const = default;
};

// Records that an account is a member of a room. The fields are the columns of the SQL table `seat`.
struct RoomMembership {
  RoomId room;
  AccountId account;
  Position joined_at;       // The position at which the account joined.
  MessageId visible_after;  // The member sees only messages with a higher id. None if the member sees all.
  MessageId read_up_to;
  bool is_owner = false;
  bool is_muted = false;
};

// A room as one account, the viewer, sees it.
struct RoomView {
  RoomId id;
  Room room;
  // The viewer's membership, if any. The counts and the last message below are also specific to the viewer.
  std::optional<RoomMembership> membership;
  std::uint32_t unread_count = 0;
  std::uint32_t mention_count = 0;
  Quote last_message;
  FileId picture;                    // The same for all viewers.
  std::uint32_t activity_count = 0;  // The viewer's unread activity items in this room.
};

struct Profile {
  AccountId account;
  std::string name;
  std::string display_name;
  std::string about;
  bool is_alive = false;  // False if the account was deleted.
  FileId picture;
  bool is_bot = false;
  bool operator==(const Profile&) const = default;
};

struct MemberView {
  AccountId account;
  Profile profile;
  bool is_owner = false;
};

// A text that a message had before an edit.
struct EarlierText {
  std::string body;
  std::int64_t written_at_unix_ms = 0;
};

// A message with its edit history and, in a room, the members who have read it. The author and the members
// who joined after the message do not count as readers.
struct MessageWithHistory {
  Message message;
  std::vector<EarlierText> earlier_texts;
  std::vector<std::string> read_by;  // The names of the first base::kMaxNamesShown readers.
  std::uint32_t read_by_count = 0;
};

}  // namespace parley::chat
