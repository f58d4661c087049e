// RowHash computes a 64-bit hash of one row's values, which is the same on every machine. Nodes compare their
// states by the sum of these hashes (see chat/integrity/state_hasher.h), so any change to the result requires
// a new kStateHashVersion. The hash is not cryptographic: it detects accidental differences, not rows that
// were crafted to collide. Private to src/chat.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "base/little_endian.h"
#include "base/strong_id.h"
#include "chat/model/lanes.h"
#include "chat/sqlite/sqlite.h"

namespace parley::chat {

// The replicated tables. The numbers are part of the row hashes, so they must never change.
enum class ReplicatedTable : std::uint8_t {
  state = 0,
  account = 1,
  session = 2,
  conversation = 3,
  member = 4,
  message = 5,
  result = 6,
  event = 7,
  deletion = 8,
  node = 9,
  setting = 10,
  standing = 11,
  link = 12,
  device = 13,
  audit = 14,
  guess = 15,
  room = 16,
  seat = 17,
  mention = 18,
  detail = 19,
  earlier_text = 20,
  reaction = 21,
  profile = 22,
  home = 23,
  file = 24,
  chunk = 25,
  file_use = 26,
  space = 27,
  task = 28,
  addition = 29,
  activity = 30,
  activity_count = 31,
  departure = 32,
  thread = 33,
  thread_reply = 34,
  follower = 35,
  thread_mention = 36,
  saved = 37,
  preference = 38,
  quiet_hours = 39,
  default_room = 40,
  room_group = 41,
  former_name = 42,
  join_notice = 43,
  pending_join = 44,
  link_rooms = 45,
  text_setting = 46,
  caption = 47,
  deferred_change = 48,
  item_pace = 49,
  record = 50,
  bot = 51,
  bot_token = 52,
  hook = 53,
  hook_key = 54,
  subscription = 55,
  send_budget = 56,
  import_key = 57,
  import_lock = 58,
  login_policy = 59,
  session_deadline = 60,
  second_factor = 61,
  recovery_code = 62,
  wrong_code = 63,
  login_ticket = 64,
  sso_provider = 65,
  sso_identity = 66,
  erased = 67,
  erasure_version = 68,
  erasure_cursor = 69,
  retention = 70,
  retention_mark = 71,
  retention_clock = 72,
};

class RowHash {
 public:
  explicit RowHash(ReplicatedTable table)
      : table_(table), state_(mix(static_cast<std::uint64_t>(table) ^ kMix1, kMix2)) {}

  // Call add() once for each column, in the table's column order.
  void add(std::int64_t number) {
    const int column = column_++;
    if (column == 0) {
      key_ = number;
    } else if (column == kLaneColumn && table_ == ReplicatedTable::message) {
      lane_hash_ = hash_of_lane(key_, number);
      return;
    }
    state_ = mix(static_cast<std::uint64_t>(number) ^ kMix1, state_ ^ kMix2);
  }
  void add(int number) { add(std::int64_t{number}); }
  void add(std::uint64_t number) { add(static_cast<std::int64_t>(number)); }
  template <class Tag, class Rep>
  void add(base::StrongId<Tag, Rep> id) {
    add(static_cast<std::int64_t>(id.value()));
  }
  void add(SqlBlob blob) { add(blob.bytes); }
  // Adds a text or blob. The length is hashed first, so that rows differ if the same bytes are split
  // differently between their columns.
  void add(std::string_view bytes) {
    ++column_;
    state_ = mix(bytes.size() ^ kMix2, state_ ^ kMix3);
    std::size_t at = 0;
    for (; at + kBlockBytes <= bytes.size(); at += kBlockBytes) {
      add_block(bytes, at);
    }
    if (at < bytes.size()) {
      char last[kBlockBytes] = {};
      std::copy(bytes.begin() + static_cast<std::ptrdiff_t>(at), bytes.end(), last);
      add_block({last, kBlockBytes}, 0);
    }
  }
  [[nodiscard]] std::uint64_t value() const { return mix(state_ ^ kMix3, kMix1) + lane_hash_; }

  // The lane's contribution to the hash of a message row. It is a separate summand because a direct message
  // can move to another lane, for example when the recipient marks the message as read. The effect of such a
  // move on the state hash can then be computed without loading the row.
  [[nodiscard]] static std::uint64_t hash_of_lane(std::int64_t message, std::int64_t lane) {
    return mix(mix(static_cast<std::uint64_t>(message) ^ kMix1, kMix3) ^ kMix2,
               static_cast<std::uint64_t>(lane) ^ kMix3);
  }

 private:
  // The zero-based index of the `lane` column in the `message` table. It follows `id` and `conversation`.
  static constexpr int kLaneColumn = 2;
  static constexpr std::size_t kBlockBytes = 16;
  // Mixing constants. Each is odd and has half of its bits set.
  static constexpr std::uint64_t kMix1 = 0xa0761d6478bd642f;
  static constexpr std::uint64_t kMix2 = 0xe7037ed1a0b428db;
  static constexpr std::uint64_t kMix3 = 0x8ebc6af09c88c6e3;

  // Returns the XOR of the two halves of the 128-bit product, so that each bit depends on both whole inputs.
  static std::uint64_t mix(std::uint64_t a, std::uint64_t b) {
    __extension__ using Wide = unsigned __int128;
    const Wide product = static_cast<Wide>(a) * b;
    return static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64U);
  }
  void add_block(std::string_view bytes, std::size_t at) {
    state_ = mix(base::read_le<std::uint64_t>(bytes, at) ^ kMix2,
                 base::read_le<std::uint64_t>(bytes, at + 8) ^ state_);
  }

  ReplicatedTable table_;
  int column_ = 0;
  std::int64_t key_ = 0;
  std::uint64_t lane_hash_ = 0;
  std::uint64_t state_;
};

template <class... Values>
[[nodiscard]] std::uint64_t hash_of_row(ReplicatedTable table, const Values&... values) {
  RowHash hash(table);
  (hash.add(values), ...);
  return hash.value();
}

// Describes the change of one row, so that the StateHasher need not read the row's values from SQLite.
struct RowHint {
  std::uint64_t hash_delta = 0;  // The amount by which the change alters the state hash.
  MessageLocation new_message;   // Set only if the change inserts a message.
};

// One RowHint for each row that the next statement changes. A table class passes hints if it has the rows'
// values in memory anyway. Without hints, a send would cost 7% more, and marking a message as read 30% more.
// A statement with hints must not change the key of any row.
struct RowHashHints {
  ReplicatedTable table = ReplicatedTable::state;
  std::span<const RowHint> rows;
};

// Executes a statement whose effect on the state hash is already known (see RowHashHints). While `run`
// executes, `hints` is published in `active_hints`, where the StateHasher reads it. The statement must change
// its rows in the order of the hints. If it throws, the rollback that follows clears the hints.
inline void execute_with_hints(StatementRun& run, RowHashHints& active_hints, const RowHashHints& hints) {
  active_hints = hints;
  run.execute();
  active_hints = {};
}

}  // namespace parley::chat
