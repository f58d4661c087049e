#include "chat/tables/message_table.h"

namespace parley::chat {

MessageTable::MessageTable(SQLite::Database& db, RowHashHints& hints)
    : hints_(hints),
      pending_(db, hints, ReplicatedTable::message, "message"),
      move_(db, "UPDATE message SET lane = ? WHERE id = ?"),
      erase_(db, "DELETE FROM message WHERE id = ?"),
      location_(db, "SELECT id, conversation, lane FROM message WHERE id = ?"),
      find_(db,
            "SELECT id, conversation, lane, sender, sent_at_unix_ms, request_id, body FROM message "
            "WHERE id = ?"),
      first_above_(db,
                   "SELECT id FROM message WHERE conversation = ? AND lane = ? AND id > ? "
                   "ORDER BY id LIMIT 1"),
      last_below_(db,
                  "SELECT id FROM message WHERE conversation = ? AND lane = ? AND id < ? "
                  "ORDER BY id DESC LIMIT 1"),
      oldest_in_lane_(db, "SELECT id FROM message WHERE conversation = ? AND lane = ? ORDER BY id LIMIT ?"),
      highest_lane_(db, "SELECT lane FROM message WHERE conversation = ? ORDER BY lane DESC LIMIT 1"),
      count_(db, "SELECT count(*) FROM message WHERE conversation = ? AND lane = ?"),
      set_body_(db, "UPDATE message SET body = ? WHERE id = ?"),
      senders_(db,
               "SELECT id, sender FROM message WHERE conversation = ? AND lane = ? AND id > ? AND id <= ? "
               "ORDER BY id DESC LIMIT ?"),
      between_(db,
               "SELECT id, conversation, lane, sender, sent_at_unix_ms, request_id, body FROM message "
               "WHERE id > ? AND id <= ? ORDER BY id LIMIT ?") {}

namespace {

MessageLocation read_location(const StatementRun& run) {
  return {.id = run.id<MessageId>(0), .conversation = run.id<ConversationId>(1), .lane = run.integer(2)};
}

MessageRow read_message(const StatementRun& run) {
  MessageRow row;
  row.location = read_location(run);
  row.sender = run.id<AccountId>(3);
  row.sent_at_unix_ms = run.integer(4);
  row.request_id.bytes = run.array<decltype(row.request_id.bytes)>(5);
  row.body = run.text(6);
  return row;
}

}  // namespace

void MessageTable::insert(MessageRow row) {
  pending_.add(std::move(row));
  if (pending_.is_full()) {
    pending_.flush();
  }
}

void MessageTable::move_to_lane(const MessageLocation& from, Lane lane) {
  const auto id = static_cast<std::int64_t>(from.id.value());
  const RowHint hint{.hash_delta = RowHash::hash_of_lane(id, lane) - RowHash::hash_of_lane(id, from.lane)};
  StatementRun run(flushed(move_), lane, from.id);
  execute_with_hints(run, hints_, {.table = ReplicatedTable::message, .rows = {&hint, 1}});
}

void MessageTable::set_body(MessageId id, const std::string& body) {
  StatementRun(flushed(set_body_), body, id).execute();
}

void MessageTable::erase(MessageId id) { StatementRun(flushed(erase_), id).execute(); }

std::optional<MessageLocation> MessageTable::location(MessageId id) {
  StatementRun run(flushed(location_), id);
  return run.step() ? std::optional(read_location(run)) : std::nullopt;
}

std::optional<MessageRow> MessageTable::find(MessageId id) {
  // A flush ends the current batch of inserts early, so flush the insert buffer only if it may hold the
  // message. Buffered rows have the highest ids. An older message, such as one that a reply quotes, can
  // therefore be read without a flush.
  const bool may_be_buffered = !pending_.rows().empty() && id >= pending_.rows().front().location.id;
  StatementRun run(may_be_buffered ? flushed(find_) : find_, id);
  return run.step() ? std::optional(read_message(run)) : std::nullopt;
}

MessageRow MessageTable::find_listed(MessageId id) {
  auto row = find(id);
  if (!row) {
    throw_damaged("an index entry refers to a missing message");
  }
  return *std::move(row);
}

std::optional<MessageId> MessageTable::first_above(ConversationId conversation, Lane lane, MessageId bound) {
  StatementRun run(flushed(first_above_), conversation, lane, bound);
  return run.step() ? std::optional(run.id<MessageId>(0)) : std::nullopt;
}

std::optional<MessageId> MessageTable::last_below(ConversationId conversation, Lane lane, MessageId bound) {
  auto id = lane_cache_ ? lane_cache_->last_below(conversation, lane, bound) : std::nullopt;
  if (!id) {
    StatementRun run(flushed(last_below_), conversation, lane, bound);
    id = run.step() ? run.id<MessageId>(0) : MessageId();
    if (lane_cache_) {
      lane_cache_->add_last_below(conversation, lane, bound, *id);
    }
  }
  return id->is_none() ? std::nullopt : id;
}

std::vector<MessageId> MessageTable::oldest_in_lane(ConversationId conversation, Lane lane,
                                                    std::size_t limit) {
  std::vector<MessageId> ids;
  StatementRun run(flushed(oldest_in_lane_), conversation, lane, static_cast<std::int64_t>(limit));
  while (run.step()) {
    ids.push_back(run.id<MessageId>(0));
  }
  return ids;
}

Lane MessageTable::highest_lane(ConversationId conversation) {
  if (const auto cached = lane_cache_ ? lane_cache_->highest_lane(conversation) : std::nullopt) {
    return *cached;
  }
  StatementRun run(flushed(highest_lane_), conversation);
  const Lane highest = run.step() ? run.integer(0) : 0;
  if (lane_cache_) {
    lane_cache_->add_highest_lane(conversation, highest);
  }
  return highest;
}

std::int64_t MessageTable::count(ConversationId conversation, Lane lane) {
  StatementRun run(flushed(count_), conversation, lane);
  return run.step() ? run.integer(0) : 0;
}

std::vector<MessageSender> MessageTable::senders_in_room(RoomId room, Lane lane, MessageId after,
                                                         MessageId last, std::size_t limit) {
  std::vector<MessageSender> senders;
  StatementRun run(flushed(senders_), room, lane, after, last, static_cast<std::int64_t>(limit));
  while (run.step()) {
    senders.push_back({.id = run.id<MessageId>(0), .sender = run.id<AccountId>(1)});
  }
  return senders;
}

std::vector<MessageRow> MessageTable::between(Position after, Position until, std::size_t limit) {
  std::vector<MessageRow> rows;
  StatementRun run(flushed(between_), after, until, static_cast<std::int64_t>(limit));
  while (run.step()) {
    rows.push_back(read_message(run));
  }
  return rows;
}

}  // namespace parley::chat
