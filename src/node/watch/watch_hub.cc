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

base::Error shutting_down() {
  return base::refused(base::NodeTrouble::shutting_down, "This node is shutting down.");
}

bool ends(const chat::SessionsEnded& ended, const chat::SessionHash& session) {
  if (ended.sessions.empty()) {
    return session != ended.kept;
  }
  return std::ranges::find(ended.sessions, session) != ended.sessions.end();
}

// Calls `visit` for each watch in `by_account` that `event` is addressed to. For an event in a room, it
// iterates over the room's members or over the watches, whichever list is shorter.
void for_each_watch(const chat::Event& event, const auto& by_account, const auto& give) {
  const auto give_to = [&](chat::AccountId account) {
    for (auto [it, end] = by_account.equal_range(account); it != end; ++it) {
      give(*it->second);
    }
  };
  if (event.is_for_everybody() || (event.room && event.room->size() >= by_account.size())) {
    for (const auto& [account, watch] : by_account) {
      if (event.is_for(account)) {
        give(*watch);
      }
    }
  } else if (event.room) {
    for (const chat::Listener& member : *event.room) {
      if (event.is_for(member)) {
        give_to(member.account);
      }
    }
  } else {
    std::ranges::for_each(event.audience, give_to);
  }
}

}  // namespace

class WatchHub::Handle final : public Subscription {
 public:
  explicit Handle(WatchPtr watch) : watch_(std::move(watch)) {}
  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;
  ~Handle() override {
    watch_->gone.store(true);
    const std::scoped_lock lock(watch_->calls);
    watch_->is_closed = true;
    watch_->sink.reset();
  }

 private:
  WatchPtr watch_;
};

WatchHub::WatchHub(World& world, WatchLimits limits, base::Position applied)
    : world_(world),
      limits_(limits),
      ring_(limits.ring_events, limits.ring_bytes, applied),
      delivered_(applied),
      next_heartbeat_(std::chrono::steady_clock::now() + limits.heartbeat),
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

std::unique_ptr<Subscription> WatchHub::watch(const WatchStart& start, std::shared_ptr<WatchSink> sink) {
  auto watch = std::make_shared<Watch>();
  watch->start = start;
  watch->sink = std::move(sink);
  bool is_taken = false;
  {
    const std::scoped_lock lock(mutex_);
    is_taken = !stopping_;
    if (is_taken) {
      ++watch_count_;
      arrived_.push_back(watch);
    }
  }
  if (is_taken) {
    wake_.notify_one();
  } else {
    watch->is_closed = true;
    watch->sink->on_end(shutting_down());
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
  name_this_thread("watch");
  while (turn()) {
  }
  for (const auto& [account, watch] : watches_) {
    end(*watch, shutting_down());
  }
}

bool WatchHub::turn() {
  std::vector<WatchPtr> arrived;
  std::vector<std::vector<Checked>> checked;
  std::vector<Page> pages;
  std::vector<chat::SharedEvent> fresh;
  base::Position end;
  bool is_stopping = false;
  bool has_lost_events = false;
  {
    std::unique_lock lock(mutex_);
    wake_.wait_until(lock, next_heartbeat_, [this] {
      return stopping_ || !arrived_.empty() || !checked_.empty() || !pages_.empty() ||
             (watch_count_ > 0 && ring_.end() > delivered_);
    });
    as_of_ = world_.as_of();
    is_stopping = stopping_;
    arrived = std::exchange(arrived_, {});
    checked = std::exchange(checked_, {});
    pages = std::exchange(pages_, {});
    end = ring_.end();
    has_lost_events = delivered_ < ring_.floor();
    if (!has_lost_events) {
      fresh = ring_.after(delivered_);
    }
  }
  for (const WatchPtr& watch : arrived) {
    watches_.emplace(watch->start.account, watch);
  }
  if (is_stopping) {
    return false;
  }
  if (has_lost_events) {
    fall_back();
  }
  deliver(fresh);
  delivered_ = end;
  for (const WatchPtr& watch : arrived) {
    begin(watch);
  }
  move_waiting();
  check_batches_ -= checked.size();
  for (const Checked& answer : std::views::join(checked)) {
    take_checked(answer);
  }
  for (const Page& page : pages) {
    take_page(page);
  }
  catch_up();
  if (std::chrono::steady_clock::now() >= next_heartbeat_) {
    beat();
  }
  replay();
  send_checks();
  if (has_ended_) {
    sweep();
  }
  return true;
}

void WatchHub::begin(const WatchPtr& watch) {
  const std::string own = base::to_string(world_.as_of().cluster_id);
  watch->is_foreign = !watch->start.cluster_id.empty() && watch->start.cluster_id != own;
  watch->cursor = watch->is_foreign ? delivered_ : watch->start.after.value_or(delivered_);
  if (watch->cursor > delivered_) {
    waiting_.push_back(watch);
  } else {
    check(watch);
  }
}

void WatchHub::move_waiting() {
  std::vector<WatchPtr> still;
  for (const WatchPtr& watch : std::exchange(waiting_, {})) {
    if (watch->stage != WatchStage::waiting || watch->gone) {
      continue;
    }
    if (watch->cursor > delivered_) {
      still.push_back(watch);
    } else {
      check(watch);
    }
  }
  waiting_ = std::move(still);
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
        check(watch);  // The ring has dropped events that this watch needs, so it must replay them.
      } else {
        first = std::min(first, watch->cursor);
        departures.copy_from(ring_.departures(), watch->start.account);
      }
    }
    // `first` is below the floor only if the ring has moved past `delivered_` and no watch is left to catch
    // up.
    if (first >= ring_.floor()) {
      events = ring_.after(first);
    }
  }
  std::erase_if(events, [this](const chat::SharedEvent& event) { return event->position > delivered_; });
  give_all(events, catching_up, WatchStage::catching_up, departures);
  for (const WatchPtr& watch : catching_up) {
    if (watch->stage == WatchStage::catching_up) {
      watch->stage = WatchStage::live;
    }
  }
}

void WatchHub::give_all(std::span<const chat::SharedEvent> events, std::span<const WatchPtr> watches,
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
        give(watch, event);
      }
    });
  }
}

void WatchHub::deliver(const std::vector<chat::SharedEvent>& events) {
  if (watches_.empty()) {
    return;
  }
  for (const chat::SharedEvent& event : events) {
    // The end of a session also reaches watches that are still replaying, so that they receive no further
    // events.
    const bool ends_sessions = std::holds_alternative<chat::SessionsEnded>(event->what);
    for_each_watch(*event, watches_, [&](Watch& watch) {
      if (watch.stage == WatchStage::live || (ends_sessions && !watch.checked_at.is_none())) {
        give(watch, event);
      }
    });
  }
}

// Handles the case that the ring has dropped events before they were delivered. The live watches then replay
// those events from the state.
void WatchHub::fall_back() {
  for (const auto& [account, watch] : watches_) {
    if (watch->stage != WatchStage::live) {
      continue;
    }
    watch->cursor = std::max(watch->cursor, delivered_);
    check(watch);
  }
}

bool WatchHub::give(Watch& watch, const chat::SharedEvent& event) {
  if (const auto* ended = std::get_if<chat::SessionsEnded>(&event->what)) {
    // The session check has already accounted for every end up to `checked_at`.
    if (event->position <= watch.checked_at || !ends(*ended, watch.start.session)) {
      return true;
    }
    end(watch, chat::session_ended());
    return false;
  }
  if (watch.stage == WatchStage::ended) {
    return false;
  }
  if (event->position <= watch.cursor) {
    return true;
  }
  watch.cursor = event->position;
  bool has_room = true;
  {
    const std::scoped_lock lock(watch.calls);
    if (!watch.is_closed) {
      has_room = watch.sink->on_event(event);
    }
  }
  if (!has_room) {
    end(watch,
        base::refused(base::Code::resource_exhausted, "WATCHER_TOO_SLOW",
                      "This watcher reads more slowly than events come. Resume after the last position."));
  }
  return has_room;
}

bool WatchHub::heartbeat(Watch& watch) {
  if (watch.stage == WatchStage::ended) {
    return false;
  }
  const base::Position position =
      watch.stage == WatchStage::live ? std::max(watch.cursor, delivered_) : watch.cursor;
  as_of_.position = delivered_;
  watch.has_begun = true;
  bool has_room = true;
  {
    const std::scoped_lock lock(watch.calls);
    if (!watch.is_closed) {
      has_room = watch.sink->on_heartbeat(position, as_of_, world_.is_writable());
    }
  }
  if (!has_room) {
    end(watch,
        base::refused(base::Code::resource_exhausted, "WATCHER_TOO_SLOW",
                      "This watcher reads more slowly than events come. Resume after the last position."));
  }
  return has_room;
}

void WatchHub::beat() {
  next_heartbeat_ = std::chrono::steady_clock::now() + limits_.heartbeat;
  leave_gone();
  std::vector<chat::AccountId> present;
  for (const auto& [account, watch] : watches_) {
    if (watch->stage != WatchStage::ended && (present.empty() || present.back() != account)) {
      present.push_back(account);
    }
    // A watch that started with another cluster's position gets no heartbeat before its resync notice. If it
    // were disconnected in between, the client would resume with this cluster's id and the other cluster's
    // position.
    if (!watch->is_foreign) {
      heartbeat(*watch);
    }
  }
  world_.are_present(std::move(present));
  for (const WatchPtr& watch : std::exchange(stuck_, {})) {
    if (watch->stage == WatchStage::replaying) {
      check(watch);
    }
  }
}

void WatchHub::end(Watch& watch, const base::Error& why) {
  if (watch.stage == WatchStage::ended) {
    return;
  }
  leave(watch);
  const std::scoped_lock lock(watch.calls);
  if (watch.is_closed) {
    return;
  }
  watch.is_closed = true;
  watch.sink->on_end(why);
}

void WatchHub::leave_gone() {
  for (const auto& [account, watch] : watches_) {
    if (watch->gone) {
      leave(*watch);
    }
  }
}

void WatchHub::sweep() {
  has_ended_ = false;
  const auto has_ended = [](const WatchPtr& watch) { return watch->stage == WatchStage::ended; };
  const std::size_t removed =
      std::erase_if(watches_, [&](const auto& item) { return has_ended(item.second); });
  std::erase_if(to_check_, has_ended);
  std::erase_if(stuck_, has_ended);
  const std::scoped_lock lock(mutex_);
  watch_count_ -= removed;
}

}  // namespace parley::node
