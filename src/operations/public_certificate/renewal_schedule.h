// Decides what is due when: the time of a renewal, the waits after failures, and the rate limits. Apart from
// the random choice in apply_renewal_window(), whose result is stored, these functions depend only on their
// arguments, so nodes with the same settings reach the same decision.
#pragma once

#include <cstdint>
#include <string>

#include "acme/types.h"
#include "operations/public_certificate/settings.h"
#include "operations/public_certificate/state.h"

namespace parley::operations::public_certificate {

// The inputs of the schedule that are not stored in State (state.h), the replicated record of the public
// certificate.
struct Situation {
  const PublicCertificateSettings& settings;
  std::uint64_t generation = 0;  // The number of finished CA rotations.
  std::int64_t now_unix_s = 0;
};

enum class Step : std::uint8_t {
  none,
  switch_server,         // Change to the ACME server that the settings now name.
  retire_account,        // Stop using the ACME account, because its key is exposed.
  start_order,           // Create an order, after creating and registering an ACME account if needed.
  advance_order,         // Send the next request of the order that is in progress.
  distrust_former_keys,  // Revoke the certificates and deactivate the ACME accounts of exposed keys.
  check_renewal_window,
};
[[nodiscard]] Step due_step(const State& state, const Situation& situation);

// Returns the time at which the certificate must be replaced. Returns 0 if there is no certificate, or if the
// certificate must be replaced at once.
[[nodiscard]] std::int64_t renewal_time(const State& state, const Situation& situation);
// Returns the earliest time for the next order, or for the next request of the order in progress.
[[nodiscard]] std::int64_t next_attempt_time(const State& state, const Situation& situation);
// Let's Encrypt issues at most five certificates a week for a domain. Returns the earliest time at which this
// limit allows another order (see also RateHistory::last_lifetime_s). If no wait is needed, the result is 0
// or a time that has passed.
[[nodiscard]] std::int64_t certificate_limit_end(const RateHistory& history, std::int64_t now_unix_s);

// These functions update the backoff and the rate history. `error` is a message for the operator.
void record_failed_request(State& state, const Situation& situation, std::string error,
                           std::int64_t retry_after_s = 0);
void record_failed_validation(State& state, const Situation& situation, std::string error);
void record_issuance(RateHistory& history, std::int64_t now_unix_s);

// Chooses the certificate's renewal time inside the renewal window that the ACME server recommends. Also sets
// the time at which to ask the server again, because the recommended window can change.
void apply_renewal_window(StoredCertificate& certificate,
                          const acme::Result<std::optional<acme::RenewalWindow>>& window,
                          std::int64_t now_unix_s);

}  // namespace parley::operations::public_certificate
