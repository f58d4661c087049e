// DeliveryMonitor holds the figures about pushes and calls, so that the metrics and the doctor can read them
// without waiting for the delivery task. It also logs failures, at a rate that does not grow with the number
// of failing requests. Thread-safe, and no method blocks.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "delivery/types.h"
#include "health/delivery_diagnosis.h"
#include "operations/integrations/delivery_history.h"
#include "service/operations_api.h"

namespace parley::operations {

class DeliveryMonitor {
 public:
  // `history` supplies the causes of failures, and must outlive this object.
  explicit DeliveryMonitor(const DeliveryHistory& history) : history_(history) {}

  // Counts one finished attempt.
  void count(chat::ReceiverKind kind, delivery::Outcome outcome);
  // Takes the dispatcher's newest figures, and logs each hook that has begun or stopped failing. At most once
  // a minute, it also logs the numbers of failed pushes and dropped messages.
  void update(delivery::Stats stats, std::int64_t steady_ms);
  // Clears the figures from the last update(), such as the queue lengths. Call it when the dispatcher has
  // been discarded. The totals since the node started keep their values.
  void forget_dispatcher();

  [[nodiscard]] service::DeliveryMetrics metrics() const;
  // Returns the data from which `parley cluster doctor` derives its findings about delivery. The caller must
  // fill in the fields `keys`, `is_rehearsal` and `has_placeholder_contact`.
  [[nodiscard]] health::DeliveryState state() const;

 private:
  [[nodiscard]] std::string last_problem(chat::HookId hook) const;
  // The next two methods must be called with `mutex_` locked.
  void log_changed_hooks(const delivery::Stats& newer) const;
  void log_summary(std::int64_t steady_ms);

  const DeliveryHistory& history_;
  mutable std::mutex mutex_;  // Guards the members below.
  delivery::Stats stats_;
  // The totals since the node started. The fields that describe the present, such as `queued`, are not set
  // here.
  service::DeliveryMetrics totals_;
  // The failed pushes and the dropped messages that no log line has reported yet.
  std::uint64_t unlogged_failed_pushes_ = 0;
  std::uint64_t unlogged_expired_ = 0;
  std::optional<std::int64_t> last_summary_ms_;
};

}  // namespace parley::operations
