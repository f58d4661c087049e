// Reader's queries that replay past events to a resumed watch. MessageSent events are rebuilt from the
// message table, and all other events come from the event table.
#include <algorithm>
#include <deque>
#include <iterator>
#include <memory>
#include <utility>

#include "chat/query/lane_merge.h"
#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

constexpr std::size_t kMaxRowsPerFetch = 1'000;

// Builds the MessageSent event of a message. Returns null if the message was imported, or if no account can
// see it any more.
SharedEvent make_sent_event(Store& store, const MessageRow& row) {
  Event event;
  if (row.is_imported() || !set_event_audience(event, store, row.location)) {
    return nullptr;
  }
  event.position = Position(row.location.id.value());
  event.author = row.sender;
  event.request_id = base::to_string(row.request_id);
  event.payload = MessageSent{to_message(store, row, AccountId())};
  return std::make_shared<const Event>(std::move(event));
}

// Returns an id up to which all of the conversation's messages are imported ones. Returns none if no import
// has written to the conversation.
MessageId end_of_imported_history(Store& store, ConversationId conversation) {
  const ImportLockRow lock = store.imports.find_lock(conversation).value_or(ImportLockRow());
  return MessageId((lock.is_locked ? store.state_row.applied : lock.version).value());
}

// Iterates, in position order, over the events in the event table that are addressed to one account.
class AccountEventCursor {
 public:
  AccountEventCursor(Store& store, AccountId account, Position after)
      : store_(store), account_(account), fetched_through_(after) {}

  // Returns the next event without consuming it, or null if there are no more.
  const SharedEvent& peek() {
    while (!next_ && !(ready_.empty() && at_end_)) {
      if (ready_.empty()) {
        fetch_more();
      } else {
        next_ = std::move(ready_.front());
        ready_.pop_front();
      }
    }
    return next_;
  }
  SharedEvent take() { return std::exchange(next_, nullptr); }

 private:
  void fetch_more() {
    const auto records = store_.events.between(fetched_through_, store_.state_row.applied, kMaxRowsPerFetch);
    at_end_ = records.size() < kMaxRowsPerFetch;
    for (const EventRecord& record : records) {
      fetched_through_ = record.position;
      for (SharedEvent& event : expand_event(record, store_, account_)) {
        if (event->is_for(account_)) {
          ready_.push_back(std::move(event));
        }
      }
    }
  }

  Store& store_;
  AccountId account_;
  Position fetched_through_;
  std::deque<SharedEvent> ready_;
  SharedEvent next_;
  bool at_end_ = false;
};

}  // namespace

base::Result<Position> Reader::oldest_replayable() {
  return state_->query(
      [&]() -> base::Result<Position> { return replay_horizon(state_->store.state_row, state_->limits); });
}

base::Result<std::optional<Replay>> Reader::events_between(Position after, Position until,
                                                           std::size_t limit) {
  using Answer = base::Result<std::optional<Replay>>;
  return state_->query([&]() -> Answer {
    Store& store = state_->store;
    if (after < replay_horizon(store.state_row, state_->limits)) {
      return std::nullopt;
    }
    Replay replay;
    replay.through = std::max(after, std::min(until, store.state_row.applied));
    const std::size_t row_limit = std::clamp<std::size_t>(limit, 1, kMaxRowsPerFetch);
    const auto messages = store.messages.between(after, replay.through, row_limit);
    const auto records = store.events.between(after, replay.through, row_limit);
    // If either query reached its row limit, the replay is complete only up to that query's last row.
    if (messages.size() == row_limit) {
      replay.through = Position(messages.back().location.id.value());
    }
    if (records.size() == row_limit) {
      replay.through = std::min(replay.through, records.back().position);
    }
    auto record = records.begin();
    const auto expand_up_to = [&](Position position) {
      for (; record != records.end() && record->position <= position; ++record) {
        std::ranges::move(expand_event(*record, store), std::back_inserter(replay.events));
      }
    };
    for (const MessageRow& row : messages) {
      const Position position(row.location.id.value());
      if (position > replay.through) {
        break;
      }
      expand_up_to(position);
      if (auto event = make_sent_event(store, row)) {
        replay.events.push_back(std::move(event));
      }
    }
    expand_up_to(replay.through);
    return replay;
  });
}

// Returns up to `limit` of one account's events after position `after`. Unlike events_between(), this does
// not scan all messages. It merges the lanes of the account's own conversations, so the number of messages in
// other conversations does not affect its cost.
base::Result<std::optional<std::vector<SharedEvent>>> Reader::account_events_after(AccountId account,
                                                                                   Position after,
                                                                                   std::size_t limit) {
  using Answer = base::Result<std::optional<std::vector<SharedEvent>>>;
  return state_->query([&]() -> Answer {
    Store& store = state_->store;
    if (after < replay_horizon(store.state_row, state_->limits)) {
      return std::nullopt;
    }
    LaneMerge messages(store.messages, false, MessageId(after.value()));
    // Imported messages have no events. Skip them without reading their rows, of which there can be a
    // million.
    const bool has_imports = store.imports.end_of_imports(store.state_row.applied) > after;
    const auto skipped_through = [&](ConversationId conversation) {
      return has_imports ? end_of_imported_history(store, conversation) : MessageId();
    };
    for (const DirectConversationRow& member : store.conversations.of_account(account, {}, kNoRowLimit)) {
      messages.add(member.conversation, visible_lanes(store, account, member),
                   skipped_through(member.conversation));
    }
    for (const RoomMembership& membership : store.rooms.memberships_of(account, {}, kNoRowLimit)) {
      messages.add(membership.room, room_lanes(),
                   std::max(MessageId(membership.joined_at.value()), skipped_through(membership.room)));
    }
    AccountEventCursor records(store, account, after);
    std::vector<SharedEvent> found;
    while (found.size() < limit) {
      const SharedEvent& record = records.peek();
      if (!messages.empty() && (!record || Position(messages.peek().value()) < record->position)) {
        const auto row = store.messages.find(messages.take());
        if (!row) {
          throw_damaged("an index entry refers to a missing message");
        }
        if (auto event = make_sent_event(store, *row); event && event->is_for(account)) {
          found.push_back(std::move(event));
        }
      } else if (record) {
        found.push_back(records.take());
      } else {
        break;
      }
    }
    return found;
  });
}

}  // namespace parley::chat
