#include "chat/tables/event_table.h"

#include <algorithm>

#include "base/little_endian.h"
#include "chat/model/byte_encoding.h"

namespace parley::chat {
namespace {

constexpr std::uint8_t kKindRead = 1;
constexpr std::uint8_t kKindDeleted = 2;
constexpr std::uint8_t kKindAccountDeleted = 3;
constexpr std::uint8_t kKindMessage = 4;
constexpr std::uint8_t kKindRoom = 5;
constexpr std::uint8_t kKindMemberState = 6;
constexpr std::uint8_t kKindProfile = 7;
constexpr std::uint8_t kKindPersonal = 8;
constexpr std::uint8_t kKindLateActivity = 9;
constexpr std::uint8_t kKindImport = 10;

struct PayloadEncoder {
  std::string out;

  void operator()(const EventRecord::ReadPayload& read) {
    out.push_back(static_cast<char>(kKindRead));
    base::append_le(out, static_cast<std::uint32_t>(read.groups.size()));
    for (const auto& group : read.groups) {
      base::append_le(out, group.sender.value());
      append_ids(out, group.ids);
    }
  }
  void operator()(const EventRecord::DeletedPayload& deleted) {
    out.push_back(static_cast<char>(kKindDeleted));
    append_ids(out, deleted.ids);
    if (!deleted.conversation.is_none()) {
      base::append_le(out, deleted.conversation.value());
      append_ids(out, deleted.changed_ids);
    }
  }
  void operator()(const EventRecord::AccountDeletedPayload& deleted) {
    out.push_back(static_cast<char>(kKindAccountDeleted));
    append_ids(out, deleted.notified);
  }
  void operator()(const EventRecord::MessagePayload& changed) {
    out.push_back(static_cast<char>(kKindMessage));
    base::append_le(out, changed.message.value());
    out.push_back(static_cast<char>(changed.change));
    out += changed.emoji;
  }
  void operator()(const EventRecord::RoomPayload& changed) {
    out.push_back(static_cast<char>(kKindRoom));
    base::append_le(out, changed.room.value());
    out.push_back(static_cast<char>(changed.change));
    append_ids(out, changed.accounts);
  }
  void operator()(const MemberStateChanged& changed) {
    out.push_back(static_cast<char>(kKindMemberState));
    base::append_le(out, changed.room.value());
    base::append_le(out, changed.read_up_to.value());
    out.push_back(static_cast<char>(changed.is_muted));
  }
  void operator()(const EventRecord::ProfilePayload&) { out.push_back(static_cast<char>(kKindProfile)); }
  void operator()(const PersonalChange& change) {
    out.push_back(static_cast<char>(kKindPersonal));
    out.push_back(static_cast<char>(change.kind));
    base::append_le(out, change.conversation.value());
    base::append_le(out, change.message.value());
  }
  void operator()(const EventRecord::LateActivityPayload& late) {
    out.push_back(static_cast<char>(kKindLateActivity));
    base::append_le(out, late.room.value());
    append_ids(out, late.accounts);
  }
  void operator()(const EventRecord::ImportPayload& imported) {
    out.push_back(static_cast<char>(kKindImport));
    base::append_le(out, imported.conversation.value());
  }
};

EventRecord::ReadPayload decode_read_payload(ByteReader& in) {
  EventRecord::ReadPayload read;
  const auto groups = in.take<std::uint32_t>();
  for (std::uint32_t i = 0; i < groups && !in.failed(); ++i) {
    const AccountId sender(in.take<std::uint64_t>());
    read.groups.push_back({.sender = sender, .ids = in.take_ids<MessageId>()});
  }
  return read;
}

EventRecord::DeletedPayload decode_deleted_payload(ByteReader& in) {
  EventRecord::DeletedPayload deleted{in.take_ids<MessageId>()};
  if (!in.rest().empty()) {
    deleted.conversation = ConversationId(in.take<std::uint64_t>());
    deleted.changed_ids = in.take_ids<MessageId>();
  }
  return deleted;
}

void decode_payload(EventRecord& record, std::string_view details) {
  ByteReader in(details);
  switch (in.take<std::uint8_t>()) {
    case kKindRead:
      record.payload = decode_read_payload(in);
      break;
    case kKindDeleted:
      record.payload = decode_deleted_payload(in);
      break;
    case kKindAccountDeleted:
      record.payload = EventRecord::AccountDeletedPayload{in.take_ids<AccountId>()};
      break;
    case kKindMessage:
      record.payload = EventRecord::MessagePayload{MessageId(in.take<std::uint64_t>()),
                                                   MessageChange{in.take<std::uint8_t>()},
                                                   std::string(in.take_bytes(in.rest().size()))};
      break;
    case kKindRoom:
      record.payload = EventRecord::RoomPayload{
          RoomId(in.take<std::uint64_t>()), MemberChange{in.take<std::uint8_t>()}, in.take_ids<AccountId>()};
      break;
    case kKindMemberState:
      record.payload = MemberStateChanged{RoomId(in.take<std::uint64_t>()),
                                          MessageId(in.take<std::uint64_t>()), in.take<std::uint8_t>() != 0};
      break;
    case kKindProfile:
      record.payload = EventRecord::ProfilePayload{};
      break;
    case kKindPersonal:
      record.payload =
          PersonalChange{PersonalChangeKind{in.take<std::uint8_t>()},
                         ConversationId(in.take<std::uint64_t>()), MessageId(in.take<std::uint64_t>())};
      break;
    case kKindLateActivity:
      record.payload =
          EventRecord::LateActivityPayload{RoomId(in.take<std::uint64_t>()), in.take_ids<AccountId>()};
      break;
    case kKindImport:
      record.payload = EventRecord::ImportPayload{ConversationId(in.take<std::uint64_t>())};
      break;
    default:
      throw_damaged("a stored event has an unknown kind");
  }
  if (in.failed() || !in.rest().empty()) {
    throw_damaged("a stored event has invalid details");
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
  PayloadEncoder writer;
  std::visit(writer, record.payload);
  StatementRun(insert_, record.position, record.author, to_sql_blob(record.request_id.bytes),
               SqlBlob{writer.out})
      .execute();
  return static_cast<std::int64_t>(writer.out.size());
}

std::optional<EventTable::Dropped> EventTable::drop_oldest() {
  Dropped dropped;
  {
    StatementRun run(oldest_);
    if (!run.step()) {
      return std::nullopt;
    }
    dropped = {.position = run.id<Position>(0), .size_bytes = run.integer(1)};
  }
  StatementRun(erase_, dropped.position).execute();
  return dropped;
}

std::vector<EventRecord> EventTable::between(Position after, Position until, std::size_t limit) {
  std::vector<EventRecord> records;
  StatementRun run(between_, after, until, static_cast<std::int64_t>(limit));
  while (run.step()) {
    EventRecord record;
    record.position = run.id<Position>(0);
    record.author = run.id<AccountId>(1);
    record.request_id.bytes = run.array<decltype(record.request_id.bytes)>(2);
    decode_payload(record, run.text(3));
    records.push_back(std::move(record));
  }
  return records;
}

}  // namespace parley::chat
