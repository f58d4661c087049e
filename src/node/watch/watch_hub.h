// The WatchHub delivers the state machine's events to this node's watches (docs/architecture.md, Watches).
// Only the hub's own thread advances a watch and sends it events, so a watch receives each position once and
// in order. An idle watch costs a periodic heartbeat and no queries.
//
// A watch goes through these stages:
//   1. If this node lags, the watch waits until the node has applied the watch's start position.
//   2. Its session is checked.
//   3. Missed events that the EventRing no longer has are replayed from the state, page by page. The session
//      is then checked again. If the watch's position is too old to replay from, the watch gets one resync
//      notice instead.
//   4. It catches up from the ring.
//   5. It is live, and receives each new event.
//
// Watches that resume at the same time share the work. One read snapshot checks many sessions, one scan
// replays events for many watches (node/watch/replay_plan.h), and one pass over the ring lets all of them
// catch up. The internal queues of watches are bounded, because they hold each watch at most once.
//
// Missed events are filtered by the account's current room memberships. Suppose that a room's members were
// sent an event, and the watch's account left that room afterwards. The watch then does not get that event,
// even if the account has rejoined. This holds for events from the state and from the ring (see Departures).
//
// A watch never misses the end of its session. A session check reads the state as of some position. If the
// session ended at or before that position, the check detects the end. If the session ends later, an event
// reports the end.
//
// The apply thread calls publish() and skip_to(). Any thread may call watch() and publish_typing().
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <thread>
#include <vector>

#include "base/limits.h"
#include "node/api/chat_node.h"
#include "node/watch/event_ring.h"
#include "node/watch/heartbeat_schedule.h"

namespace parley::node {

struct WatchLimits {
  std::size_t ring_events = 65'536;
  std::size_t ring_bytes = 32UL * 1024 * 1024;
  std::size_t replay_page_size = 500;  // The most events or rows that one query of a replay reads.
  // The hub replays missed events either with a separate query for one account, or with a scan that many
  // resuming watches share. To choose between them, it assumes that a separate query costs as much as
  // scanning this many rows.
  std::size_t individual_replay_cost_rows = 2'000;
  std::chrono::milliseconds heartbeat_interval{base::kWatchHeartbeat_ms};
  // The most typing notices that may wait for delivery. Further notices are dropped.
  std::size_t waiting_typing_notices = 256;
};

enum class WatchStage : std::uint8_t;

class WatchHub {
 public:
  // The hub's interface to the rest of the node. Implementations must be thread-safe.
  class Ports {
   public:
    virtual ~Ports() = default;
    // Runs `done` with a read snapshot that includes every position passed to publish() so far.
    virtual void read_applied(ReadCallback done) = 0;
    // Returns the age of this node's state and its cluster id. The hub ignores the position in the result.
    [[nodiscard]] virtual AsOf as_of() const = 0;
    [[nodiscard]] virtual bool is_writable() const = 0;
    // Called once per heartbeat interval with the accounts that have a watch on this node, sorted by id.
    virtual void publish_presence(std::vector<chat::AccountId>&& /*accounts*/) {}
  };

  // `applied` is the state's position at startup. Only events after it will be published.
  WatchHub(Ports& ports, WatchLimits limits, base::Position applied);
  ~WatchHub();
  WatchHub(const WatchHub&) = delete;
  WatchHub& operator=(const WatchHub&) = delete;

  // Publishes the events since the previous call. All entries up to `applied` must be committed, stored and
  // applied.
  void publish(base::Position applied, std::vector<chat::SharedEvent> events);
  // Call this when the state has jumped to `position`, and the events in between were not passed to
  // publish(). The hub then reads those events from the state, and replays them to the watches.
  void skip_to(base::Position position);
  // Passes the notice to the live watches of its recipients. Drops it if too many notices are waiting.
  void publish_typing(TypingNotice notice);
  [[nodiscard]] std::unique_ptr<Subscription> watch(const WatchStart& start, std::shared_ptr<WatchSink> sink);
  // Returns true if this node has any watch. Thread-safe.
  [[nodiscard]] bool is_watched() const { return watch_count_.load(std::memory_order_relaxed) > 0; }
  // Ends every watch and joins the thread.
  void stop();

 private:
  struct Watch;
  struct SessionCheck;
  struct ReplayPage;
  class Handle;
  using WatchPtr = std::shared_ptr<Watch>;

  void run();
  [[nodiscard]] bool run_iteration();  // Returns false if the hub is stopping.
  void start_watch(const WatchPtr& watch);
  void deliver_live(const std::vector<chat::SharedEvent>& events);
  void deliver_typing(const std::vector<TypingNotice>& notices);
  void advance_waiting();
  void catch_up();
  void send_due_heartbeats();
  // Runs once per heartbeat interval. Ends the cancelled watches, reports which accounts are online, and
  // retries the watches in `stalled_`.
  void sweep();
  void resume_live_watches_from_state();
  void remove_ended();
  // Delivers `events` to those of `watches` that are at `stage`. A room's event is skipped if `departures`
  // shows that the watch's account has left the room since that event.
  void deliver_missed(std::span<const chat::SharedEvent> events, std::span<const WatchPtr> watches,
                      WatchStage stage, const Departures& departures = {});
  // Each of these two returns false if the watch has ended.
  bool send_event(Watch& watch, const chat::SharedEvent& event);
  bool send_heartbeat(Watch& watch);
  void end_slow_watch(Watch& watch);
  void end_watch(Watch& watch, const base::Error& error);
  void mark_ended(Watch& watch);  // Ends the watch without calling its sink.

  // The following functions are defined in node/watch/watch_replay.cc.
  void queue_session_check(const WatchPtr& watch);
  void start_session_checks();
  [[nodiscard]] static SessionCheck check_session(const WatchPtr& watch, chat::Reader& reader,
                                                  base::Position snapshot);
  void on_session_checked(const SessionCheck& checked);
  void start_replays();
  void start_scan_page(std::vector<WatchPtr>::iterator first, base::Position floor);
  void read_page(ReplayPage page, base::Position floor);
  static void fill_page(ReplayPage& page, base::Position floor, std::size_t limit, chat::Reader& reader,
                        base::Position snapshot);
  void on_page_read(const ReplayPage& page);

  Ports& ports_;
  const WatchLimits limits_;

  std::mutex mutex_;
  std::condition_variable wake_;
  EventRing ring_;                                          // Guarded by `mutex_`.
  std::vector<WatchPtr> new_watches_;                       // Guarded by `mutex_`.
  std::vector<std::vector<SessionCheck>> finished_checks_;  // Guarded by `mutex_`.
  std::vector<ReplayPage> finished_pages_;                  // Guarded by `mutex_`.
  std::vector<TypingNotice> typing_notices_;                // Guarded by `mutex_`.
  std::atomic<std::size_t> watch_count_{0};                 // Changed only while `mutex_` is held.
  bool stopping_ = false;                                   // Guarded by `mutex_`.

  // The following fields are used only on the watch thread.
  std::multimap<chat::AccountId, WatchPtr> watches_;
  HeartbeatSchedule<WatchPtr> heartbeats_;  // Keeps an ended watch until its next heartbeat would be due.
  std::vector<WatchPtr> waiting_;           // Watches whose start position this node has not applied yet.
  std::deque<WatchPtr> to_check_;
  std::size_t check_batches_in_flight_ = 0;
  // Watches whose session has been checked, and that missed events which are no longer in the event ring.
  std::vector<WatchPtr> to_replay_;
  // True while a page of the shared scan is being read. That scan reads stored events once, and replays them
  // to many watches.
  bool is_scanning_ = false;
  std::optional<base::Position> scan_position_;  // The position that the shared scan has reached.
  // The number of pages being read for watches that are replayed individually, because they are too far
  // behind for the shared scan.
  std::size_t individual_replays_ = 0;
  // Watches whose session has been checked, and whose missed events are all in the event ring.
  std::vector<WatchPtr> catching_up_;
  // Watches that cannot continue yet. Each needs the state at a newer position than the reader threads can
  // see so far. The next call of sweep() retries these watches.
  std::vector<WatchPtr> stalled_;
  base::Position delivered_;  // Live watches have received all events up to this position.
  // The age of this node's state, which heartbeats report. The hub samples the age first, and then collects
  // the events to deliver and advances `delivered_`. In the opposite order, the age could describe a state
  // with events that have not been delivered yet, and a watch would look more up to date than it is.
  AsOf as_of_;
  bool has_ended_watches_ = false;  // A watch has ended since the last remove_ended().
  std::chrono::steady_clock::time_point next_sweep_at_;

  std::jthread thread_;
};

}  // namespace parley::node
