#include "client/write_outcome_tracker.h"

#include "base/limits.h"

namespace parley::client {

bool is_retryable(const AttemptError& attempt) {
  using enum base::Code;
  if (attempt.delivery == Delivery::not_sent || attempt.is_foreign) {
    return true;
  }
  switch (attempt.error.code) {
    case unavailable:
    case deadline_exceeded:
    case aborted:
    case cancelled:
    case internal:
    case unknown:
      return true;
    case resource_exhausted:
      // Overload is temporary. An error that names a field is about the request itself, and a full disk stays
      // full until someone frees space, so neither is retried.
      return attempt.delivery == Delivery::answered && attempt.error.field.empty() &&
             attempt.error.reason != "DISK_FULL";
    default:
      return false;
  }
}

// Returns true if the log rejected the id as forgotten only because this call generated it with a clock that
// is far behind. Such a write was certainly not executed, so it is safe to retry under a new id.
//
// The id is new, so only this call can have used it. One risk remains: the node may have forwarded the write
// twice, for example after a change of leader, and the first copy may have been executed. The second copy
// would normally find the stored result, because that lookup precedes every refusal and results are kept for
// 24 hours of cluster time. But if the number of stored results is at its limit, the result with the oldest
// id can be dropped at once, and the second copy is then rejected as forgotten. To cover this case, a node
// that forwarded a write twice omits the position from the error, so that is_final() is false and this
// function returns false.
bool WriteOutcomeTracker::was_too_old_when_generated(const base::Error& error) const {
  return own_id_unix_ms_ && error.reason == "REQUEST_ID_FORGOTTEN" && error.is_final() &&
         *own_id_unix_ms_ < error.server_time_unix_ms - base::kStoredResultLifetime_ms;
}

RetryDecision WriteOutcomeTracker::on_request_id_reused(const base::Error& error) {
  unknown_ = false;
  error_ = error;
  error_.outcome = base::Outcome::refused;
  return RetryDecision::stop;
}

RetryDecision WriteOutcomeTracker::on_error(const AttemptError& attempt) {
  const base::Error& error = attempt.error;
  if (!unknown_ && may_change_id() && was_too_old_when_generated(error)) {
    error_ = error;
    error_.outcome = base::Outcome::refused;
    id_was_changed_ = true;
    return RetryDecision::retry_with_new_id;
  }
  if (error.is_final() && error.outcome == base::Outcome::refused) {
    unknown_ = false;
    error_ = error;
  } else if (attempt.delivery == Delivery::uncertain ||
             (attempt.delivery == Delivery::answered && error.outcome == base::Outcome::unknown)) {
    unknown_ = true;
    error_ = error;
    error_.outcome = base::Outcome::unknown;
  } else {
    // This attempt had no effect, but its error says nothing about earlier attempts. If the outcome of the
    // write was unknown before, it stays unknown.
    error_ = error;
    error_.outcome = unknown_ ? base::Outcome::unknown : base::Outcome::refused;
  }

  const bool clock_was_wrong =
      error.code == base::Code::failed_precondition && error.server_time_unix_ms != 0;
  if (clock_was_wrong) {
    if (unknown_ || !may_change_id()) {
      return RetryDecision::stop;
    }
    id_was_changed_ = true;
    return RetryDecision::retry_with_new_id;
  }
  // A wrong password leaves no stored result, so a retry could not settle an unknown outcome. It would only
  // count towards the login rate limit again. A repeated CreateAccount reports a wrong password as
  // REQUEST_ID_REUSED.
  if (error.is_final() || error.reason == "WRONG_PASSWORD" || error.reason == "REQUEST_ID_REUSED") {
    return RetryDecision::stop;
  }
  if (is_retryable(attempt)) {
    return RetryDecision::retry;
  }
  // The error is not retryable. Retry anyway if a node responded and the outcome is unknown: the earlier
  // attempt may still be in flight, and a later response may carry the log's decision. If the error did not
  // come from a Parley node, a retry would not help.
  return unknown_ && attempt.delivery == Delivery::answered ? RetryDecision::retry : RetryDecision::stop;
}

}  // namespace parley::client
