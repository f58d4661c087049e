// Produces a command's events, and stores them for replay.
#include <utility>

#include "chat/apply/command_executor.h"

namespace parley::chat {

void CommandExecutor::emit_event(std::vector<AccountId> audience, AccountId author, const RequestKey* request,
                                 decltype(Event::payload) payload, RoomMemberList room_members) {
  Event event;
  event.position = position_;
  event.audience = std::move(audience);
  event.author = author;
  if (request != nullptr) {
    event.request_id = base::to_string(request->id);
  }
  event.room_members = std::move(room_members);
  event.payload = std::move(payload);
  events_.push_back(std::make_shared<const Event>(std::move(event)));
}

// Stores the event for replay, and emits it to the live watches. Drops the oldest stored events if the table
// exceeds its limits. Live events are built from the stored record by the same code as replayed events, so
// that both look alike.
void CommandExecutor::record_event(EventRecord event) {
  event.position = position_;
  has_recorded_event_ = true;
  StateRow& row = store_.state_row;
  row.events_bytes += store_.events.insert(event);
  ++row.event_count;
  for (std::size_t i = 0;
       i < limits_.max_events_dropped_at_once &&
       (row.event_count > limits_.max_events || row.events_bytes > limits_.max_events_bytes);
       ++i) {
    const auto dropped = store_.events.drop_oldest();
    if (!dropped) {
      throw_damaged("table `event` has fewer rows than the state's event count");
    }
    --row.event_count;
    row.events_bytes -= dropped->size_bytes;
    row.last_dropped_event = dropped->position;
  }
  for (auto& live_event : expand_event(event, store_)) {
    events_.push_back(std::move(live_event));
  }
}

void CommandExecutor::emit_sessions_ended(AccountId account, std::vector<SessionHash> sessions,
                                          const SessionHash& kept) {
  emit_event({account}, account, nullptr, SessionsEnded{.sessions = std::move(sessions), .kept = kept});
}

}  // namespace parley::chat
