// Dispatcher decides when each push and each call to a hook is attempted, and which delivery positions can be
// saved (docs/delivery.md). A leader creates one from the saved positions, and discards it when its term
// ends.
//
// The class is passive and deterministic, and holds the ids of messages but never their text. Its caller runs
// the scans, sends the requests, saves the positions and passes in the time. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "chat/model/delivery_types.h"
#include "delivery/attempt_scheduler.h"
#include "delivery/positions.h"
#include "delivery/retry_queue.h"
#include "delivery/types.h"

namespace parley::delivery {

class Dispatcher {
 public:
  // `seed` determines the jitter of the backoffs.
  Dispatcher(Positions saved, std::uint64_t seed, Limits limits = {});

  // Returns the scan that continues after the *head*, which is the newest position that has been scanned.
  [[nodiscard]] chat::ScanRequest live_scan() const;
  // Returns a scan for receivers that are behind the head, or nullopt if none of them can take more notices.
  // next_due_steady_ms() does not cover these scans, so after each such scan, call this function again
  // without waiting.
  [[nodiscard]] std::optional<chat::ScanRequest> catch_up_scan();
  // Takes the result of either kind of scan. `is_online` returns whether an account has an open watch.
  void on_scan(const chat::ScanResult& result, const std::function<bool(chat::AccountId)>& is_online,
               Now now);

  // Drops the expired notices, and returns the attempts to start now. The caller must report the outcome of
  // each attempt, because its receiver gets no further attempt until then.
  [[nodiscard]] std::vector<Attempt> take_due(Now now, std::size_t max_attempts);
  // Records the outcome of an attempt, or does nothing if the attempt's id is unknown. `retry_after_ms` is
  // the wait that the receiver asked for, or 0.
  void on_outcome(std::uint64_t attempt, Outcome outcome, std::int64_t retry_after_ms, Now now);

  // Returns the delivery positions for the caller to save, or nullopt if no save is due. The dispatcher then
  // treats them as saved, unless the caller calls on_save_failed().
  [[nodiscard]] std::optional<Positions> positions_to_save(Now now);
  // Makes another save due, `save_interval_ms` after the failed one began.
  void on_save_failed();

  // Returns the time at which take_due() or positions_to_save() should be called next. The time may be in the
  // past. Returns nullopt if only a scan or the outcome of an attempt (see on_outcome()) can cause more work.
  [[nodiscard]] std::optional<std::int64_t> next_due_steady_ms() const;
  [[nodiscard]] bool has_receivers() const { return !receivers_.empty(); }
  // Returns the figures for the metrics and the doctor. It visits every receiver and every notice, so call it
  // a few times a second at most.
  [[nodiscard]] Stats stats(Now now) const;

 private:
  using TimeKey = std::pair<std::int64_t, chat::ReceiverId>;

  // A receiver's queue, and copies of the receiver's current entries in `waiting_`, `ready_` and `expiring_`.
  // schedule() needs the copies to remove those entries.
  struct Slot {
    RetryQueue queue;
    std::optional<TimeKey> waiting;
    std::optional<AttemptScheduler::Candidate> ready;
    std::optional<TimeKey> expiring;
  };
  struct RunningAttempt {
    chat::ReceiverId receiver;
    ReceiverGroup group;  // The receiver's group when the attempt began.
  };
  // Says what has changed since the delivery positions were last saved, which determines when the next save
  // is due. If a notice was delivered, skipped, dropped or set aside, or a receiver's settings have changed,
  // the save is due after `save_interval_ms`. If new messages have only been scanned, the save is due after
  // the longer `idle_save_interval_ms`.
  enum class Unsaved : std::uint8_t { nothing, scanned_messages, urgent_changes };

  void set_time(Now now);
  void update_receivers(const std::vector<chat::Receiver>& receivers);
  void resume_from_saved(const std::vector<chat::Receiver>& receivers);
  void add_receiver(const chat::Receiver& receiver, base::Position delivered_through);
  // Updates the receiver's entries in `waiting_`, `ready_` and `expiring_`. Must be called whenever the
  // queue's notices, its backoff or its attempt in flight have changed.
  void schedule(Slot& slot);
  void unschedule(Slot& slot);
  [[nodiscard]] bool needs_catch_up(const RetryQueue& queue) const;
  void drop_expired();
  void count_expired(chat::ReceiverKind kind, std::uint64_t messages);
  [[nodiscard]] std::size_t count_set_aside() const;
  [[nodiscard]] std::optional<std::int64_t> next_save_ms() const;

  // The queues point to the limits, so the limits must keep their address when the dispatcher is moved.
  std::unique_ptr<const Limits> limits_;
  std::mt19937_64 random_;
  Now now_;  // The time of the latest call.

  // The saved delivery positions that were passed to the constructor. They can be assigned to the receivers
  // only when the first scan has listed the receivers, so they are kept here until then.
  std::optional<Positions> saved_;
  base::Position head_;
  // The last applied position in the newest read snapshot that a scan has used. A scan result from an older
  // read snapshot is ignored.
  base::Position applied_;
  std::optional<base::Position> receivers_version_;
  std::map<chat::ReceiverId, Slot> receivers_;
  // False if no receiver needs a catch-up scan. This lets catch_up_scan() return without visiting them all.
  bool may_need_catch_up_ = false;
  // Catch-up scans alternate between the receivers that are nearest to the head and those that are farthest
  // behind. True if the next scan is for the farthest.
  bool is_turn_of_farthest_ = false;

  // The receivers whose next attempt is not due yet, ordered by its due time on the steady clock.
  std::set<TimeKey> waiting_;
  // The receivers whose attempt is due.
  AttemptScheduler ready_;
  // Each receiver that has at least one notice which is not in flight. The set is ordered by
  // RetryQueue::next_to_expire_unix_ms().
  std::set<TimeKey> expiring_;
  std::map<std::uint64_t, RunningAttempt> in_flight_;  // By attempt id.
  std::uint64_t last_attempt_id_ = 0;

  Unsaved unsaved_ = Unsaved::nothing;
  std::int64_t last_save_ms_ = 0;
  // Only the counters of expired messages are kept up to date here. stats() fills in the other members.
  Stats counters_;
};

}  // namespace parley::delivery
