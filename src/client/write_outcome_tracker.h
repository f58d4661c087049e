// WriteOutcomeTracker derives the outcome of a write from the errors of its attempts, and decides whether to
// retry (rule 6). It keeps two invariants:
//
// 1. Once an attempt's outcome is unknown, the write's outcome normally stays unknown even if a later attempt
//    is refused, because the earlier attempt may have taken effect. Only two kinds of refusal make the
//    write's outcome known:
//    - The refusal is a final verdict of the state machine (Error::is_final()), other than
//      REQUEST_ID_FORGOTTEN.
//    - The refusal says that the request id belongs to another request.
// 2. The request id is replaced only if it is certain that nothing was executed under the old id.
//
// Each call has its own instance. Passive and not thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "client/attempt_error.h"

namespace parley::client {

enum class RetryDecision : std::uint8_t {
  stop,               // The error is final, or a retry would not help.
  retry,              // Retry with the same request id.
  retry_with_new_id,  // The local clock is wrong. Make a new id from `error().server_time_unix_ms`.
};

class WriteOutcomeTracker {
 public:
  // `previously_unknown` is true if an earlier API call with this request id ended as Unknown.
  //
  // If this library generated the request id for the current API call, `own_id_unix_ms` is the time in that
  // id. Only such an id may be replaced for a retry. `own_id_unix_ms` is nullopt if the application that uses
  // the library supplied the id, or if the API method takes no request id.
  WriteOutcomeTracker(bool previously_unknown, std::optional<std::int64_t> own_id_unix_ms)
      : unknown_(previously_unknown), own_id_unix_ms_(own_id_unix_ms) {}

  [[nodiscard]] RetryDecision on_error(const AttemptError& attempt);
  // Handles an error which proves that a different request already has this id (see
  // RequestIdField::is_taken_by_another_request()). This write was then never executed and never will be.
  [[nodiscard]] RetryDecision on_request_id_reused(const base::Error& error);

  [[nodiscard]] bool is_unknown() const { return unknown_; }
  // Returns the latest error, with its outcome set to the outcome of the write as a whole.
  [[nodiscard]] const base::Error& error() const { return error_; }

 private:
  [[nodiscard]] bool may_change_id() const { return own_id_unix_ms_ && !id_was_changed_; }
  [[nodiscard]] bool was_too_old_when_generated(const base::Error& error) const;

  bool unknown_;
  std::optional<std::int64_t> own_id_unix_ms_;
  bool id_was_changed_ = false;
  base::Error error_;
};

}  // namespace parley::client
