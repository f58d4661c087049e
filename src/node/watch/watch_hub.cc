#include "node/watch/watch_hub.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/hex.h"
#include "chat/model/errors.h"
#include "node/util/thread_name.h"
#include "node/watch/watch_hub_internal.h"

namespace parley::node {
namespace {

base::Error watch_shutdown_error() {
  return base::refused(base::NodeProblem::shutting_down, "This node is shutting down.");
}

bool ends_session(const chat::SessionsEnded& ended, const chat::SessionHash& session) {
  if (ended.sessions.empty()) {
    return session != ended.kept;
  }
  return std::ranges::find(ended.sessions, session) != ended.sessions.end();
}

// Calls `visit` for each watch in `by_account` that `event` is addressed to. For an event in a room, it
// iterates over the room's members or over the watches, whichever list is shorter.
void for_each_watch(const chat::Event& event, const auto& by_account, const auto& visit) {
  const auto visit_account = [&](chat::AccountId account) {
    for (auto [it, end] = by_account.equal_range(account); it != end; ++it) {
      visit(*it->second);
    }
  };
  if (event.is_for_everybody() || (event.room_members && event.room_members->size() >= by_account.size())) {
    for (const auto& [account, watch] : by_account) {
      if (event.is_for(account)) {
        visit(*watch);
      }
    }
  } else if (event.room_members) {
    for (const chat::RoomMember& member : *event.room_members) {
      if (event.is_for(member)) {
        visit_account(member.account);
      }
    }
  } else {
    std::ranges::for_each(event.audience, visit_account);
  }
}

}  // namespace

class WatchHub::Handle final : public Subscription {
 public:
  explicit Handle(WatchPtr watch) : watch_(std::move(watch)) {}
  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;
  ~Handle() override {
    watch_->is_cancelled.store(true);
    const std::scoped_lock lock(watch_->sink_mutex);
    watch_->is_closed = true;
    watch_->sink.reset();
  }

 private:
  WatchPtr watch_;
};

WatchHub::WatchHub(Ports& ports, WatchLimits limits, base::Position applied)
    : ports_(ports),
      limits_(limits),
      ring_(limits.ring_events, limits.ring_bytes, applied),
      heartbeats_(limits.heartbeat_interval),
      delivered_(applied),
      next_sweep_at_(std::chrono::steady_clock::now() + limits.heartbeat_interval),
      thread_([this] { run(); }) {}

WatchHub::~WatchHub() { stop(); }

void WatchHub::publish(base::Position applied, std::vector<chat::SharedEvent> events) {
  bool is_watched = false;
  {
    const std::scoped_lock lock(mutex_);
    ring_.push(applied, std::move(events));
    is_watched = watch_count_ > 0;
  }
  if (is_watched) {
    wake_.notify_one();
  }
}

void WatchHub::skip_to(base::Position position) {
  {
    const std::scoped_lock lock(mutex_);
    ring_.skip_to(position);
  }
  wake_.notify_one();
}

void WatchHub::publish_typing(TypingNotice notice) {
  {
    const std::scoped_lock lock(mutex_);
    if (watch_count_ == 0 || typing_notices_.size() >= limits_.waiting_typing_notices) {
      return;
    }
    typing_notices_.push_back(std::move(notice));
  }
  wake_.notify_one();
}

std::unique_ptr<Subscription> WatchHub::watch(const WatchStart& start, std::shared_ptr<WatchSink> sink) {
  auto watch = std::make_shared<Watch>();
  watch->start = start;
  watch->sink = std::move(sink);
  bool is_accepted = false;
  {
    const std::scoped_lock lock(mutex_);
    is_accepted = !stopping_;
    if (is_accepted) {
      ++watch_count_;
      new_watches_.push_back(watch);
    }
  }
  if (is_accepted) {
    wake_.notify_one();
  } else {
    watch->is_closed = true;
    watch->sink->on_end(watch_shutdown_error());
  }
  return std::make_unique<Handle>(std::move(watch));
}

void WatchHub::stop() {
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void WatchHub::run() {
  set_thread_name("watch");
  while (run_iteration()) {
  }
  for (const auto& [account, watch] : watches_) {
    end_watch(*watch, watch_shutdown_error());
  }
}

bool WatchHub::run_iteration() {
  std::vector<WatchPtr> new_watches;
  std::vector<std::vector<SessionCheck>> checked;
  std::vector<ReplayPage> pages;
  std::vector<chat::SharedEvent> new_events;
  std::vector<TypingNotice> typing_notices;
  base::Position ring_end;
  bool is_stopping = false;
  bool has_lost_events = false;
  {
    std::unique_lock lock(mutex_);
    wake_.wait_until(lock, std::min(next_sweep_at_, heartbeats_.next_due_at()), [this] {
      return stopping_ || !new_watches_.empty() || !finished_checks_.empty() || !finished_pages_.empty() ||
             !typing_notices_.empty() || (watch_count_ > 0 && ring_.end() > delivered_);
    });
    as_of_ = ports_.as_of();
    is_stopping = stopping_;
    new_watches = std::exchange(new_watches_, {});
    checked = std::exchange(finished_checks_, {});
    pages = std::exchange(finished_pages_, {});
    typing_notices = std::exchange(typing_notices_, {});
    ring_end = ring_.end();
    has_lost_events = delivered_ < ring_.floor();
    if (!has_lost_events) {
      new_events = ring_.events_after(delivered_);
    }
  }
  for (const WatchPtr& watch : new_watches) {
    watches_.emplace(watch->start.account, watch);
  }
  if (is_stopping) {
    return false;
  }
  if (has_lost_events) {
    resume_live_watches_from_state();
  }
  // Deliver typing notices before the messages. A client hides the typing indicator when the author's message
  // arrives, so a notice that was delivered after that message would show the indicator again.
  deliver_typing(typing_notices);
  deliver_live(new_events);
  delivered_ = ring_end;
  for (const WatchPtr& watch : new_watches) {
    start_watch(watch);
  }
  advance_waiting();
  check_batches_in_flight_ -= checked.size();
  for (const SessionCheck& answer : std::views::join(checked)) {
    on_session_checked(answer);
  }
  for (const ReplayPage& page : pages) {
    on_page_read(page);
  }
  catch_up();
  send_due_heartbeats();
  if (std::chrono::steady_clock::now() >= next_sweep_at_) {
    sweep();
  }
  start_replays();
  start_session_checks();
  if (has_ended_watches_) {
    remove_ended();
  }
  return true;
}

void WatchHub::start_watch(const WatchPtr& watch) {
  heartbeats_.add(watch->start.connection_id, watch, std::chrono::steady_clock::now());
  const std::string own_cluster_id = base::to_string(ports_.as_of().cluster_id);
  watch->is_foreign = !watch->start.cluster_id.empty() && watch->start.cluster_id != own_cluster_id;
  watch->cursor = watch->is_foreign ? delivered_ : watch->start.after.value_or(delivered_);
  if (watch->cursor > delivered_) {
    waiting_.push_back(watch);
  } else {
    queue_session_check(watch);
  }
}

void WatchHub::advance_waiting() {
  std::vector<WatchPtr> still_waiting;
  for (const WatchPtr& watch : std::exchange(waiting_, {})) {
    if (watch->stage != WatchStage::waiting || watch->is_cancelled) {
      continue;
    }
    if (watch->cursor > delivered_) {
      still_waiting.push_back(watch);
    } else {
      queue_session_check(watch);
    }
  }
  waiting_ = std::move(still_waiting);
}

// Delivers missed events from the ring, in one pass for all watches that are catching up, and makes those
// watches live.
void WatchHub::catch_up() {
  const std::vector<WatchPtr> catching_up = std::exchange(catching_up_, {});
  if (catching_up.empty()) {
    return;
  }
  std::vector<chat::SharedEvent> events;
  Departures departures;
  {
    const std::scoped_lock lock(mutex_);
    base::Position first = delivered_;
    for (const WatchPtr& watch : catching_up) {
      if (watch->cursor < ring_.floor()) {
        // The ring has dropped events that this watch needs, so it must replay them.
        queue_session_check(watch);
      } else {
        first = std::min(first, watch->cursor);
        departures.copy_from(ring_.departures(), watch->start.account);
      }
    }
    // The ring holds only the events after its floor. `first` starts at `delivered_`, and the loop above
    // never lowers it to a cursor below the floor. So `first` is below the floor only if `delivered_` is too.
    // In that case there is nothing to read: all events in the ring are newer than `delivered_`, and this
    // function delivers only events up to `delivered_`.
    if (first >= ring_.floor()) {
      events = ring_.events_after(first);
    }
  }
  std::erase_if(events, [this](const chat::SharedEvent& event) { return event->position > delivered_; });
  deliver_missed(events, catching_up, WatchStage::catching_up, departures);
  for (const WatchPtr& watch : catching_up) {
    if (watch->stage == WatchStage::catching_up) {
      watch->stage = WatchStage::live;
    }
  }
}

void WatchHub::deliver_missed(std::span<const chat::SharedEvent> events, std::span<const WatchPtr> watches,
                              WatchStage stage, const Departures& departures) {
  if (events.empty()) {
    return;
  }
  std::multimap<chat::AccountId, Watch*> by_account;
  for (const WatchPtr& watch : watches) {
    if (watch->stage == stage) {
      by_account.emplace(watch->start.account, watch.get());
    }
  }
  for (const chat::SharedEvent& event : events) {
    for_each_watch(*event, by_account, [&](Watch& watch) {
      if (!departures.hides(*event, watch.start.account)) {
        send_event(watch, event);
      }
    });
  }
}

void WatchHub::deliver_live(const std::vector<chat::SharedEvent>& events) {
  if (watches_.empty()) {
    return;
  }
  for (const chat::SharedEvent& event : events) {
    // A SessionsEnded event also goes to watches that are still replaying. If it ends the session of such a
    // watch, send_event() ends the watch at once, so that the rest of the replay is not sent.
    const bool ends_sessions = std::holds_alternative<chat::SessionsEnded>(event->payload);
    for_each_watch(*event, watches_, [&](Watch& watch) {
      if (watch.stage == WatchStage::live || (ends_sessions && !watch.checked_at.is_none())) {
        send_event(watch, event);
      }
    });
  }
}

void WatchHub::deliver_typing(const std::vector<TypingNotice>& notices) {
  for (const TypingNotice& notice : notices) {
    for (const chat::AccountId recipient : notice.recipients) {
      for (auto [it, end] = watches_.equal_range(recipient); it != end; ++it) {
        Watch& watch = *it->second;
        const std::scoped_lock lock(watch.sink_mutex);
        if (watch.stage == WatchStage::live && !watch.is_closed) {
          watch.sink->on_typing(notice);
        }
      }
    }
  }
}

// Handles the case that the ring has dropped or skipped events that were not delivered yet. The live watches
// then replay those events from the state.
void WatchHub::resume_live_watches_from_state() {
  for (const auto& [account, watch] : watches_) {
    if (watch->stage != WatchStage::live) {
      continue;
    }
    watch->cursor = std::max(watch->cursor, delivered_);
    queue_session_check(watch);
  }
}

bool WatchHub::send_event(Watch& watch, const chat::SharedEvent& event) {
  if (const auto* ended = std::get_if<chat::SessionsEnded>(&event->payload)) {
    // End the watch if this event ends its session. An event up to `checked_at` is ignored, because the
    // session was found to be valid at that position.
    if (event->position <= watch.checked_at || !ends_session(*ended, watch.start.session)) {
      return true;
    }
    end_watch(watch, chat::session_ended());
    return false;
  }
  if (watch.stage == WatchStage::ended) {
    return false;
  }
  if (event->position <= watch.cursor) {
    return true;
  }
  watch.cursor = event->position;
  bool was_accepted = true;
  {
    const std::scoped_lock lock(watch.sink_mutex);
    if (!watch.is_closed) {
      was_accepted = watch.sink->on_event(event);
    }
  }
  if (!was_accepted) {
    end_slow_watch(watch);
  }
  return was_accepted;
}

bool WatchHub::send_heartbeat(Watch& watch) {
  if (watch.stage == WatchStage::ended) {
    return false;
  }
  const base::Position position =
      watch.stage == WatchStage::live ? std::max(watch.cursor, delivered_) : watch.cursor;
  as_of_.position = delivered_;
  watch.has_sent_heartbeat = true;
  bool was_accepted = true;
  {
    const std::scoped_lock lock(watch.sink_mutex);
    if (!watch.is_closed) {
      was_accepted = watch.sink->on_heartbeat(position, as_of_, ports_.is_writable());
    }
  }
  if (!was_accepted) {
    end_slow_watch(watch);
  }
  return was_accepted;
}

void WatchHub::end_slow_watch(Watch& watch) {
  end_watch(
      watch,
      base::refused(
          base::Code::resource_exhausted, "WATCHER_TOO_SLOW",
          "The client is reading events too slowly. Resume the watch from the last position received."));
}

void WatchHub::send_due_heartbeats() {
  heartbeats_.send_due(std::chrono::steady_clock::now(), [this](const WatchPtr& watch) {
    // A watch that started with another cluster's position gets no heartbeat before its resync notice. A
    // heartbeat would give the client this cluster's id. If the watch were then disconnected before the
    // notice, the client would resume with this cluster's id and the other cluster's position. The node would
    // take that position for one in its own log.
    return watch->is_foreign ? watch->stage != WatchStage::ended : send_heartbeat(*watch);
  });
}

void WatchHub::sweep() {
  next_sweep_at_ = std::chrono::steady_clock::now() + limits_.heartbeat_interval;
  std::vector<chat::AccountId> present;
  for (const auto& [account, watch] : watches_) {
    if (watch->is_cancelled) {
      mark_ended(*watch);
    } else if (watch->stage != WatchStage::ended && (present.empty() || present.back() != account)) {
      present.push_back(account);
    }
  }
  ports_.publish_presence(std::move(present));
  for (const WatchPtr& watch : std::exchange(stalled_, {})) {
    if (watch->stage == WatchStage::replaying) {
      queue_session_check(watch);
    }
  }
}

void WatchHub::end_watch(Watch& watch, const base::Error& error) {
  if (watch.stage == WatchStage::ended) {
    return;
  }
  mark_ended(watch);
  const std::scoped_lock lock(watch.sink_mutex);
  if (watch.is_closed) {
    return;
  }
  watch.is_closed = true;
  watch.sink->on_end(error);
}

void WatchHub::mark_ended(Watch& watch) {
  watch.stage = WatchStage::ended;
  has_ended_watches_ = true;
}

void WatchHub::remove_ended() {
  has_ended_watches_ = false;
  const auto has_ended = [](const WatchPtr& watch) { return watch->stage == WatchStage::ended; };
  const std::size_t removed =
      std::erase_if(watches_, [&](const auto& item) { return has_ended(item.second); });
  std::erase_if(to_check_, has_ended);
  std::erase_if(stalled_, has_ended);
  const std::scoped_lock lock(mutex_);
  watch_count_ -= removed;
}

}  // namespace parley::node
