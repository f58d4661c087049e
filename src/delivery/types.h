// The value types in the interface of Dispatcher (delivery/dispatcher.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "chat/model/delivery_types.h"
#include "delivery/positions.h"

namespace parley::delivery {

// The current time on two clocks. Waits use the steady clock. The age of a message uses the wall clock,
// because another leader may have stamped the message.
struct Now {
  std::int64_t steady_ms = 0;
  std::int64_t unix_ms = 0;
};

struct Limits {
  // The most attempts that may be in flight at once. AttemptScheduler shares them out among the receivers.
  std::size_t max_in_flight = 2'048;
  // An attempt that takes this long is slow. AttemptScheduler applies stricter limits to the receiver of a
  // slow attempt.
  std::int64_t slow_attempt_ms = 5'000;

  // `push_queue` is the maximum number of notices in one subscription's queue, and `hook_queue` is the
  // maximum in one hook's queue. A call that has been set aside does not count towards `hook_queue`.
  std::size_t push_queue = 64;
  std::size_t hook_queue = 256;
  std::size_t set_aside_per_hook = 64;
  // The maximum lengths of the lists `lagging` and `set_aside` in the Positions that the dispatcher saves.
  // The defaults are also the upper limits: the dispatcher reduces a higher value to the default.
  std::size_t max_lagging = Positions::kMaxLagging;
  std::size_t max_set_aside = Positions::kMaxSetAside;

  // A push to an online account waits until its message is at least this old, so that the person can read the
  // message in an open app.
  std::int64_t read_wait_ms = 5'000;
  // After a push is delivered, the subscription's next push for the same conversation waits this long.
  std::int64_t burst_wait_ms = 10'000;

  // The wait after a failure. It doubles with each further failure, up to the maximum.
  std::int64_t first_backoff_ms = 1'000;
  std::int64_t max_backoff_ms = 300'000;
  std::int64_t max_retry_after_ms = 3'600'000;  // The longest wait that a receiver can ask for.

  std::int64_t lifetime_ms = 86'400'000;  // A notice is dropped when its newest send or edit is this old.
  // The time between two saves of the delivery positions. `save_interval_ms` applies if, since the last save,
  // a notice has been finished or set aside, or a receiver has changed. `idle_save_interval_ms` applies if
  // messages have only been scanned.
  std::int64_t save_interval_ms = 1'000;
  std::int64_t idle_save_interval_ms = 30'000;

  // When a catch-up scan serves the lagging receiver that is nearest to the head, the scan also covers the
  // receivers that are at most this many positions further behind.
  std::uint64_t catch_up_span = 5'000;
};

// One try at sending a push or a call.
struct Attempt {
  std::uint64_t id = 0;
  chat::Receiver receiver;
  // For a subscription, one or more notices of the same conversation. For a hook, exactly one notice, which
  // stands for the single message `Notice::newest[0]`. That notice's `conversation` is none if the call was
  // set aside and then restored from the saved positions, which do not record conversations.
  std::vector<chat::Notice> notices;
};

enum class Outcome : std::uint8_t {
  delivered,
  skipped,          // Nothing was due any more, for example because the person has read the message.
  failed,           // The receiver is unreachable, overloaded or misconfigured.
  message_refused,  // A hook's server responded with an error that this message may have caused.
};

// The figures for all subscriptions, or for all hooks.
struct KindStats {
  std::size_t receivers = 0;
  // The receivers that have notices waiting after a failed attempt, or that have calls set aside.
  std::size_t failing = 0;
  std::size_t queued = 0;     // The notices that are waiting, in flight or set aside.
  std::uint64_t expired = 0;  // The messages that this dispatcher has dropped because of their age.
};

struct Stats {
  KindStats push;
  KindStats hooks;
  std::int64_t oldest_queued_ms = 0;        // The age of the oldest message in any queue, or 0.
  std::vector<chat::HookId> failing_hooks;  // The hooks that `hooks.failing` counts, in order of id.
  // The messages that this leader and all earlier ones have dropped, and the time of the latest drop.
  std::uint64_t total_expired = 0;
  std::int64_t last_expired_unix_ms = 0;
};

}  // namespace parley::delivery
