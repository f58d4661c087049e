#include "chat/tables/event_table.h"

#include <algorithm>

#include "base/little_endian.h"
#include "chat/model/byte_encoding.h"

namespace parley::chat {
namespace {

constexpr std::uint8_t kKindRead = 1;
constexpr std::uint8_t kKindDeleted = 2;
constexpr std::uint8_t kKindGone = 3;
constexpr std::uint8_t kKindOfMessage = 4;
constexpr std::uint8_t kKindOfRoom = 5;
constexpr std::uint8_t kKindOfSeat = 6;
constexpr std::uint8_t kKindOfProfile = 7;

struct DetailsWriter {
  std::string out;

  void operator()(const EventRecord::Read& read) {
    out.push_back(static_cast<char>(kKindRead));
    base::append_le(out, static_cast<std::uint32_t>(read.groups.size()));
    for (const auto& group : read.groups) {
      base::append_le(out, group.sender.value());
      append_ids(out, group.ids);
    }
  }
  void operator()(const EventRecord::Deleted& deleted) {
    out.push_back(static_cast<char>(kKindDeleted));
    append_ids(out, deleted.ids);
  }
  void operator()(const EventRecord::Gone& gone) {
    out.push_back(static_cast<char>(kKindGone));
    append_ids(out, gone.told);
  }
  void operator()(const EventRecord::OfMessage& changed) {
    out.push_back(static_cast<char>(kKindOfMessage));
    base::append_le(out, changed.message.value());
    out.push_back(static_cast<char>(changed.change));
    out += changed.emoji;
  }
  void operator()(const EventRecord::OfRoom& changed) {
    out.push_back(static_cast<char>(kKindOfRoom));
    base::append_le(out, changed.room.value());
    out.push_back(static_cast<char>(changed.change));
    append_ids(out, changed.accounts);
  }
  void operator()(const SeatChanged& changed) {
    out.push_back(static_cast<char>(kKindOfSeat));
    base::append_le(out, changed.room.value());
    base::append_le(out, changed.read_up_to.value());
    out.push_back(static_cast<char>(changed.is_muted));
  }
  void operator()(const EventRecord::OfProfile&) { out.push_back(static_cast<char>(kKindOfProfile)); }
};

EventRecord::Read take_read(ByteReader& in) {
  EventRecord::Read read;
  const auto groups = in.take<std::uint32_t>();
  for (std::uint32_t i = 0; i < groups && !in.failed(); ++i) {
    const AccountId sender(in.take<std::uint64_t>());
    read.groups.push_back({.sender = sender, .ids = in.take_ids<MessageId>()});
  }
  return read;
}

void take_details(EventRecord& record, std::string_view details) {
  ByteReader in(details);
  switch (in.take<std::uint8_t>()) {
    case kKindRead:
      record.what = take_read(in);
      break;
    case kKindDeleted:
      record.what = EventRecord::Deleted{in.take_ids<MessageId>()};
      break;
    case kKindGone:
      record.what = EventRecord::Gone{in.take_ids<AccountId>()};
      break;
    case kKindOfMessage:
      record.what =
          EventRecord::OfMessage{MessageId(in.take<std::uint64_t>()), MessageChange{in.take<std::uint8_t>()},
                                 std::string(in.take_bytes(in.rest().size()))};
      break;
    case kKindOfRoom:
      record.what = EventRecord::OfRoom{RoomId(in.take<std::uint64_t>()),
                                        MemberChange{in.take<std::uint8_t>()}, in.take_ids<AccountId>()};
      break;
    case kKindOfSeat:
      record.what = SeatChanged{RoomId(in.take<std::uint64_t>()), MessageId(in.take<std::uint64_t>()),
                                in.take<std::uint8_t>() != 0};
      break;
    case kKindOfProfile:
      record.what = EventRecord::OfProfile{};
      break;
    default:
      throw_damaged("an event of an unknown kind");
  }
  if (in.failed() || !in.rest().empty()) {
    throw_damaged("an event with wrong details");
  }
}

}  // namespace

EventTable::EventTable(SQLite::Database& db)
    : insert_(db, "INSERT INTO event (position, author, request_id, details) VALUES (?, ?, ?, ?)"),
      oldest_(db, "SELECT position, length(details) FROM event ORDER BY position LIMIT 1"),
      erase_(db, "DELETE FROM event WHERE position = ?"),
      between_(db,
               "SELECT position, author, request_id, details FROM event WHERE position > ? AND position <= ? "
               "ORDER BY position LIMIT ?") {}

std::int64_t EventTable::insert(const EventRecord& record) {
  DetailsWriter writer;
  std::visit(writer, record.what);
  Run(insert_, record.position, record.author, blob_of(record.request_id.bytes), Blob{writer.out}).finish();
  return static_cast<std::int64_t>(writer.out.size());
}

std::optional<EventTable::Dropped> EventTable::drop_oldest() {
  Dropped dropped;
  {
    Run run(oldest_);
    if (!run.step()) {
      return std::nullopt;
    }
    dropped = {.position = run.id<Position>(0), .size_bytes = run.integer(1)};
  }
  Run(erase_, dropped.position).finish();
  return dropped;
}

std::vector<EventRecord> EventTable::between(Position after, Position until, std::size_t limit) {
  std::vector<EventRecord> records;
  Run run(between_, after, until, static_cast<std::int64_t>(limit));
  while (run.step()) {
    EventRecord record;
    record.position = run.id<Position>(0);
    record.author = run.id<AccountId>(1);
    record.request_id.bytes = run.array<decltype(record.request_id.bytes)>(2);
    take_details(record, run.text(3));
    records.push_back(std::move(record));
  }
  return records;
}

}  // namespace parley::chat
