// Value types for erased accounts and retention periods (docs/erasure.md).
#pragma once

#include <cstdint>
#include <string>

#include "chat/model/types.h"

namespace parley::chat {

inline constexpr std::uint32_t kMaxRetentionDays = 36'500;

struct DeletedAccount {
  AccountId id;
  std::string name;
  std::int64_t created_at_unix_ms = 0;
  bool is_erased = false;
  bool are_messages_erased = false;
  bool is_in_progress = false;  // Whether tasks of the erasure remain.
};

// A room's own retention period, which replaces the chat's.
struct RoomRetention {
  RoomId room;
  std::string name;
  std::uint32_t days = 0;  // 0 means forever.
};

}  // namespace parley::chat
