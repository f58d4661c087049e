// RetryQueue holds the notices that are due to one receiver. It decides which of them to try next, and when
// to retry one that has failed. Private to src/delivery, and used only on the thread that uses the
// Dispatcher.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "chat/model/delivery_types.h"
#include "delivery/attempt_scheduler.h"
#include "delivery/positions.h"
#include "delivery/types.h"

namespace parley::delivery {

// What the queue needs to know about an attempt that has ended.
struct AttemptEnd {
  Outcome outcome{};
  std::int64_t retry_after_ms = 0;  // The wait that the receiver asked for, or 0.
  std::uint64_t random = 0;         // Determines the jitter of the backoff.
  bool may_set_aside = false;       // Whether the saved record has space for another call that is set aside.
};

class RetryQueue {
 public:
  // Creates an empty queue that starts after the position `scanned`. Everything up to that position counts as
  // finished for this receiver. `limits` must outlive the queue.
  RetryQueue(chat::Receiver receiver, base::Position scanned, const Limits& limits)
      : receiver_(std::move(receiver)), scanned_(scanned), limits_(&limits) {}

  [[nodiscard]] const chat::Receiver& receiver() const { return receiver_; }
  // Records that the subscription or hook has changed. This ends all backoffs, because the change may have
  // corrected the cause of the failures.
  void set_receiver(const chat::Receiver& changed);
  // Adds a call that an earlier leader has set aside.
  void restore(const Positions::SetAside& call);

  // Everything that is due up to this position is in the queue, or is finished.
  [[nodiscard]] base::Position scanned() const { return scanned_; }
  // A queue pauses when a notice does not fit, and then takes no scan results until it is half empty.
  [[nodiscard]] bool is_paused() const { return is_paused_; }
  // Adds this receiver's notices from one scan to the queue. They must be sorted by Notice::first. The scan
  // must have begun at or before scanned(), and it ended at `through`. `is_online` says whether the
  // receiver's account is online. If so, each push is held back until its read wait (see the glossary) has
  // ended. Returns the number of messages that were dropped because they had already expired.
  [[nodiscard]] std::uint64_t take_scan(std::span<const chat::Notice* const> notices, base::Position through,
                                        bool is_online, Now now);

  // Returns the steady time from which begin_attempt() may be called, or nullopt if the queue is empty or an
  // attempt is in flight.
  [[nodiscard]] std::optional<std::int64_t> next_attempt_ms() const;
  // Returns the notices to send. They stay in the queue until end_attempt().
  [[nodiscard]] std::vector<chat::Notice> begin_attempt(std::int64_t now_ms);
  // Records the outcome of the attempt in flight. Returns true if any notice was finished or set aside, in
  // which case the delivery position may have advanced.
  [[nodiscard]] bool end_attempt(const AttemptEnd& end, std::int64_t now_ms);

  // Finds the notice that will expire first, and returns the time of its newest send or edit. The notice
  // expires `lifetime_ms` after that time. Ignores the notices in flight, and returns nullopt if there are no
  // others.
  [[nodiscard]] std::optional<std::int64_t> next_to_expire_unix_ms() const;
  // Drops the notices that are too old and are not in flight. Returns the number of their messages.
  [[nodiscard]] std::uint64_t drop_expired(Now now);

  [[nodiscard]] base::Position delivery_position() const;
  [[nodiscard]] std::vector<Positions::SetAside> set_aside() const;

  // The number of failed attempts that count towards the receiver's backoff. It is reset by a delivery, by a
  // change to the receiver, and by setting a call aside.
  [[nodiscard]] std::uint32_t failures() const { return failures_; }
  [[nodiscard]] Responsiveness responsiveness() const;
  [[nodiscard]] bool is_failing() const { return (failures_ > 0 && size() > 0) || set_aside_count() > 0; }
  // Returns the number of notices in the queue, including the calls that are set aside.
  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  [[nodiscard]] std::size_t set_aside_count() const;
  [[nodiscard]] std::optional<std::int64_t> oldest_unix_ms() const;

 private:
  struct Entry {
    chat::Notice notice;
    // For a push, the end of its read wait. For a call that is set aside, the end of its own backoff.
    std::int64_t not_before_ms = 0;
    // The number of failed attempts at this call. Until the call is set aside, only refusals by the hook
    // (Outcome::message_refused) are counted. Afterwards, every failure is counted.
    std::uint32_t failures = 0;
    bool is_set_aside = false;
    bool is_in_flight = false;
  };

  [[nodiscard]] bool is_push() const { return receiver_.kind == chat::ReceiverKind::push; }
  [[nodiscard]] std::size_t capacity() const { return is_push() ? limits_->push_queue : limits_->hook_queue; }
  [[nodiscard]] bool has_expired(const chat::Notice& notice, Now now) const;
  // Returns the position up to which the queue has already taken the messages with the notice's subject.
  [[nodiscard]] base::Position taken_through(const chat::Notice& notice) const;
  // Both functions return false if the notice does not fit into the queue.
  [[nodiscard]] bool add_push(const chat::Notice& notice, bool is_online, Now now);
  [[nodiscard]] bool add_call(const chat::Notice& notice, Now now);
  [[nodiscard]] std::int64_t ready_at_ms(const Entry& entry) const;
  [[nodiscard]] Entry& choose_call(std::int64_t now_ms);
  // Starts the backoff after a failed attempt at `entry`. Returns true if this failure sets the call aside.
  [[nodiscard]] bool on_failure(Entry& entry, const AttemptEnd& end, std::int64_t now_ms);
  void resume_if_half_empty();
  void free_memory_if_empty();

  chat::Receiver receiver_;
  base::Position scanned_;
  const Limits* limits_;
  std::vector<Entry> entries_;  // In order of arrival.
  bool is_paused_ = false;
  // When the queue fills, `scanned_` stops just before the first notice that did not fit. A notice that did
  // fit can cover several messages, some of them after `scanned_`. This list holds such notices, so that the
  // scan after the pause does not queue their messages again.
  std::vector<chat::Notice> taken_ahead_;

  // The receiver's version when the current attempt began, so that end_attempt() can detect that the receiver
  // has changed meanwhile. Unset if no attempt is in flight.
  std::optional<base::Position> attempt_version_;
  std::int64_t attempt_began_ms_ = 0;
  bool was_last_attempt_set_aside_ = false;
  // True if the last attempt that was not skipped took less than `slow_attempt_ms`, whatever its outcome.
  bool was_last_attempt_quick_ = false;
  std::uint32_t failures_ = 0;
  std::int64_t backoff_until_ms_ = 0;
  // For each conversation with a recent push, the time at which its burst wait ends.
  std::map<chat::ConversationId, std::int64_t> burst_until_ms_;
};

}  // namespace parley::delivery
