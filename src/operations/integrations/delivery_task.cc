#include "operations/integrations/delivery_task.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <random>
#include <utility>

#include "delivery/dispatcher.h"
#include "operations/cluster/restore_guard.h"

namespace parley::operations {
namespace {

// How often the task checks whether this node leads, and whether new entries have been applied.
constexpr std::chrono::milliseconds kDeliveryPoll{200};
constexpr std::chrono::milliseconds kRehearsalPoll{1'000};
// Each scan makes the apply thread commit its transaction early, which slows down sends. To keep scans rare,
// this limit is so high that a single scan usually reaches the newest entry even in a busy chat.
constexpr std::size_t kMaxMessagesPerLiveScan = 10'000;
constexpr std::int64_t kScanRetry_ms = 1'000;
constexpr std::int64_t kStatsInterval_ms = 500;
// Before a round starts its attempts, one read snapshot checks that their notices are still due. This limit
// keeps that snapshot short.
constexpr std::size_t kMaxAttemptsPerRound = 100;

// Returns the time from a live scan to the next one. Each scan makes the apply thread commit its transaction
// early, which slows down sends. So the scans are rarer while they are unlikely to find anything.
std::int64_t scan_interval_ms(const chat::ScanResult& last, bool has_receivers) {
  constexpr std::int64_t kUsualInterval_ms = 200;
  // This interval must leave time to send a push within a second of its message.
  constexpr std::int64_t kIntervalWhileNothingIsDue_ms = 600;
  constexpr std::int64_t kIntervalWithoutReceivers_ms = 1'000;
  constexpr std::size_t kManyMessages = 20;
  if (!has_receivers) {
    return kIntervalWithoutReceivers_ms;
  }
  return last.message_count >= kManyMessages && last.notices.empty() ? kIntervalWhileNothingIsDue_ms
                                                                     : kUsualInterval_ms;
}

}  // namespace

struct DeliveryTask::Term {
  Term(const node::NodeStatus& status, const DeliveryContext& context, delivery::Positions saved,
       const delivery::Limits& limits)
      : number(status.term),
        dispatcher(std::move(saved), std::random_device()(), limits),
        sender(context, status.cluster_id) {}

  const std::uint64_t number;
  delivery::Dispatcher dispatcher;
  PushAndHookSender sender;
  // The version of the cluster record that holds the delivery positions, for the next compare-and-set. It is
  // nullopt after a failed write, so that the next save reads the version again.
  std::optional<base::Position> record_version;
  std::optional<base::Position> scanned_through;  // Where the last live scan ended.
  // The earliest steady times for the next live scan, catch-up scan and update of the monitor.
  std::int64_t next_live_scan_ms = 0;
  std::int64_t next_catch_up_ms = 0;
  std::int64_t next_stats_ms = 0;
};

DeliveryTask::DeliveryTask(DeliveryContext context, const delivery::Limits& limits)
    : context_(std::move(context)), limits_(limits) {}

DeliveryTask::~DeliveryTask() = default;

std::chrono::milliseconds DeliveryTask::run_once(const std::stop_token& /*stop*/) {
  // Move the Term object into a local variable, so that the half-updated object is destroyed if the round
  // throws. The next round then resumes from the delivery positions that were last saved in their cluster
  // record, as a new leader would.
  std::unique_ptr<Term> term = std::move(term_);
  const node::NodeStatus status = context_.cluster.status();
  if (term && (!status.is_leader || status.term != term->number)) {
    context_.monitor.update(term->dispatcher.stats(context_.chat.now()), context_.chat.now().steady_ms);
    term.reset();
  }
  if (!term) {
    context_.monitor.forget_dispatcher();
    if (!status.is_leader) {
      return kDeliveryPoll;
    }
    const auto is_rehearsal = RestoreGuard(context_.cluster).is_rehearsal();
    if (is_rehearsal.value_or(true)) {
      return is_rehearsal.has_value() ? kRehearsalPoll : kDeliveryPoll;
    }
    term = begin_term(status);
    if (!term) {
      return kDeliveryPoll;
    }
  }
  const std::chrono::milliseconds wait = run_round(*term, status);
  term_ = std::move(term);
  return wait;
}

std::unique_ptr<DeliveryTask::Term> DeliveryTask::begin_term(const node::NodeStatus& status) {
  const auto record = context_.cluster.read(kDeliveryPositionsRecord, node::ReadMode::linearizable);
  if (!record) {
    log_failure("read the delivery positions", record.error());
    return nullptr;
  }
  auto saved = delivery::decode_positions(record->value);
  if (!saved) {
    spdlog::warn(
        "the saved delivery positions cannot be decoded, so pushes and webhook calls of the last 24 hours "
        "may be repeated");
  }
  auto term =
      std::make_unique<Term>(status, context_, std::move(saved).value_or(delivery::Positions()), limits_);
  term->record_version = record->version;
  return term;
}

std::chrono::milliseconds DeliveryTask::run_round(Term& term, const node::NodeStatus& status) {
  const bool has_more_scans = run_scans(term, status);
  report_outcomes(term);
  term.sender.start(term.dispatcher.take_due(context_.chat.now(), kMaxAttemptsPerRound));
  // Report again, because start() has already finished the attempts that sent no request, such as skipped
  // ones.
  report_outcomes(term);
  if (const auto positions = term.dispatcher.positions_to_save(context_.chat.now())) {
    if (const auto saved = save(term, *positions); !saved) {
      term.dispatcher.on_save_failed();
      log_failure("save the delivery positions", saved.error());
    }
  }
  const delivery::Now now = context_.chat.now();
  if (now.steady_ms >= term.next_stats_ms) {
    term.next_stats_ms = now.steady_ms + kStatsInterval_ms;
    context_.monitor.update(term.dispatcher.stats(now), now.steady_ms);
  }
  std::int64_t wait_ms = has_more_scans ? 0 : kDeliveryPoll.count();
  if (term.next_live_scan_ms > now.steady_ms) {
    wait_ms = std::min(wait_ms, term.next_live_scan_ms - now.steady_ms);
  }
  // Skip the wait if the dispatcher has work that is due already. Do not shorten the wait for work that
  // becomes due later. All retries that are due by the next poll then run in one round and share one read of
  // the state, however many receivers are failing.
  if (const auto due_ms = term.dispatcher.next_due_steady_ms(); due_ms && *due_ms <= now.steady_ms) {
    wait_ms = 0;
  }
  return std::chrono::milliseconds(std::max<std::int64_t>(wait_ms, 1));
}

void DeliveryTask::report_outcomes(Term& term) const {
  for (const FinishedAttempt& attempt : term.sender.take_finished()) {
    term.dispatcher.on_outcome(attempt.id, attempt.outcome, attempt.retry_after_ms, context_.chat.now());
  }
}

bool DeliveryTask::run_scans(Term& term, const node::NodeStatus& status) {
  const std::int64_t now_ms = context_.chat.now().steady_ms;
  bool has_more = false;
  const bool has_new_entries = !term.scanned_through || term.scanned_through->value() < status.applied_index;
  if (has_new_entries && now_ms >= term.next_live_scan_ms) {
    term.next_live_scan_ms = now_ms + kScanRetry_ms;
    chat::ScanRequest live = term.dispatcher.live_scan();
    live.limits.max_messages = kMaxMessagesPerLiveScan;
    if (const auto result = scan(term, live)) {
      term.scanned_through = result->through;
      has_more = result->through < result->applied;
      const std::int64_t interval_ms = scan_interval_ms(*result, term.dispatcher.has_receivers());
      term.next_live_scan_ms = has_more ? now_ms : now_ms + interval_ms;
    }
  }
  if (const auto request = now_ms >= term.next_catch_up_ms ? term.dispatcher.catch_up_scan() : std::nullopt) {
    if (scan(term, *request)) {
      has_more = true;
    } else {
      term.next_catch_up_ms = now_ms + kScanRetry_ms;
    }
  }
  return has_more;
}

std::optional<chat::ScanResult> DeliveryTask::scan(Term& term, const chat::ScanRequest& request) {
  auto result = context_.chat.scan(request);
  if (!result) {
    log_failure("look for due pushes and webhook calls", result.error());
    return std::nullopt;
  }
  term.dispatcher.on_scan(
      *result, [this](chat::AccountId account) { return context_.chat.is_online(account); },
      context_.chat.now());
  return *std::move(result);
}

// Writes the delivery positions to their cluster record. A former leader may still overwrite that record, and
// this node may overwrite what a later leader has saved there. Both cases are safe, because no leader saves a
// position that lies beyond an unfinished notice. Going back to older positions only causes more deliveries
// to be repeated.
base::Result<void> DeliveryTask::save(Term& term, const delivery::Positions& positions) {
  if (!term.record_version) {
    const auto stored = context_.cluster.read(kDeliveryPositionsRecord, node::ReadMode::linearizable);
    if (!stored) {
      return std::unexpected(stored.error());
    }
    term.record_version = stored->version;
  }
  const auto written = context_.cluster.write({.name = std::string(kDeliveryPositionsRecord),
                                               .value = delivery::encode(positions),
                                               .version = *term.record_version});
  if (!written) {
    term.record_version.reset();
    return std::unexpected(written.error());
  }
  term.record_version = *written;
  return {};
}

void DeliveryTask::log_failure(std::string_view action, const base::Error& error) {
  // These errors are not logged here. They are either normal during a change of leader, or have a cause that
  // the node already reports elsewhere.
  if (error.reason == kRecordChanged || error.code == base::Code::unavailable ||
      error.code == base::Code::deadline_exceeded) {
    return;
  }
  if (std::exchange(last_warning_, error.message) != error.message) {
    spdlog::warn("cannot {}, and will retry: {}", action, error.message);
  }
}

}  // namespace parley::operations
