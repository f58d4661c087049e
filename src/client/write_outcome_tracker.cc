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
      // Retry if the cause is overload, which is temporary. Two other causes are not retried: an error that
      // names a field is about the request itself, and a full disk stays full until someone frees space.
      return attempt.delivery == Delivery::answered && attempt.error.field.empty() &&
             attempt.error.reason != "DISK_FULL";
    default:
      return false;
  }
}

// Returns true if the log rejected the request id as forgotten only because this client generated the id with
// a clock that is far behind. Such a write was certainly not executed, so it is safe to retry under a new id.
//
// The id was generated for this API call, so no earlier call can have executed the write. That leaves one
// case to exclude. A node can forward one attempt twice, for example after a change of leader, and the write
// can then be both executed and rejected:
// 1. The first copy is executed. Its stored result would normally answer the second copy, because results are
//    kept for 24 hours of cluster time, and are looked up before any refusal.
// 2. The number of stored results is at its limit, and this result has the oldest id, so it is dropped.
// 3. The second copy is rejected as forgotten.
// A node that may have forwarded two copies therefore marks the rejection as not final, by clearing
// `error.position`. This function returns true only for a final rejection.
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
  // Stop after a final error, and also after a wrong password. A wrong password leaves no stored result, so a
  // retry could not settle an unknown outcome, and would count as another failed login. REQUEST_ID_REUSED can
  // mean a wrong password too: a repeated CreateAccount gets that reason if its password does not match the
  // account that the first request created.
  if (error.is_final() || error.reason == "WRONG_PASSWORD" || error.reason == "REQUEST_ID_REUSED") {
    return RetryDecision::stop;
  }
  if (is_retryable(attempt)) {
    return RetryDecision::retry;
  }
  // An error that is not retryable normally ends the call. But if the write's outcome is unknown, an earlier
  // attempt may still be in flight, and a retry may return the write's final result. So retry in that case,
  // provided that the error came from a Parley node. A retry would not help with an error from any other
  // source.
  return unknown_ && attempt.delivery == Delivery::answered ? RetryDecision::retry : RetryDecision::stop;
}

}  // namespace parley::client
