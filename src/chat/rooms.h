// The words of rooms, profiles and changed messages. The numbers of the enumerations are those of the log and
// of the API. Owned by: nobody, values. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chat/types.h"

namespace parley::chat {

// The key is made before the proposal: nodes may know different versions of Unicode.
struct FoldedName {
  std::string shown;
  std::string key;
  bool operator==(const FoldedName&) const = default;
};

enum class MemberChange : std::uint8_t { none = 0, add = 1, remove = 2, make_owner = 3, make_member = 4 };
enum class MessageChange : std::uint8_t {
  edit = 1,
  retract = 2,
  react = 3,
  unreact = 4,
  pin = 5,
  unpin = 6,
  delete_file = 7,  // occurs only in events, never in a ChangeMessage command
};

struct Room {
  RoomId id;
  std::string name;
  std::string topic;
  bool by_invitation = false;
  bool hides_past = false;
  bool is_archived = false;
  std::uint32_t member_count = 0;
  bool operator==(const Room&) const = default;
};

// One account in one room.
struct Seat {
  RoomId room;
  AccountId account;
  Position since;
  MessageId reads_after;  // none: from the beginning
  MessageId read_up_to;
  bool is_owner = false;
  bool is_muted = false;
};

struct RoomView {
  RoomId id;
  Room room;
  std::optional<Seat> seat;  // the viewer's, like all below
  std::uint32_t unread_count = 0;
  std::uint32_t mention_count = 0;
  Quote last_message;
  FileId picture;  // the same for all
};

struct Profile {
  AccountId account;
  std::string name;
  std::string display_name;
  std::string about;
  bool is_alive = false;
  FileId picture;
  bool operator==(const Profile&) const = default;
};

struct MemberView {
  AccountId account;
  Profile profile;
  bool is_owner = false;
};

struct EarlierText {
  std::string body;
  std::int64_t written_at_unix_ms = 0;
};

struct MessageStory {
  Message message;
  std::vector<EarlierText> earlier;
  std::vector<std::string> read_by;  // the first
  std::uint32_t read_by_count = 0;
};

}  // namespace parley::chat
