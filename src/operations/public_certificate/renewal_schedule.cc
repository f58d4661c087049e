#include "operations/public_certificate/renewal_schedule.h"

#include <algorithm>
#include <array>
#include <random>

#include "base/hex.h"
#include "tls/openssl.h"

namespace parley::operations::public_certificate {
namespace {

constexpr std::int64_t kMinute_s = 60;
constexpr std::int64_t kHour_s = 60 * kMinute_s;
constexpr std::int64_t kWeek_s = 7 * tls::kDay_s;
// Let's Encrypt allows this many failed validations an hour, and this many certificates a week. The cluster
// delays its attempts so that it stays within both limits.
constexpr std::size_t kRateLimit = 5;

// Returns true if `recorded_unix_s` is more than an hour in the future, which means that a node with a wrong
// clock recorded it. Callers ignore such a time, because it could otherwise delay a renewal until the
// certificate has expired.
bool is_from_the_future(std::int64_t recorded_unix_s, std::int64_t now_unix_s) {
  return recorded_unix_s > now_unix_s + kHour_s;
}

// Returns true if the wait until `end_unix_s` is over. The callers' waits last at most a day, so an end that
// is much further ahead was recorded with a wrong clock, and counts as over too.
bool has_wait_ended(std::int64_t end_unix_s, std::int64_t now_unix_s) {
  return end_unix_s <= now_unix_s || is_from_the_future(end_unix_s - tls::kDay_s, now_unix_s);
}

std::string settings_hash(const PublicCertificateSettings& settings) {
  const std::string values = settings.email + "\n" + settings.trusted_cas_pem + settings.outgoing_proxy;
  return base::to_hex(tls::sha256(values).substr(0, 8));
}

void remember_event(std::vector<std::int64_t>& times_unix_s, std::int64_t now_unix_s) {
  times_unix_s.push_back(now_unix_s);
  if (times_unix_s.size() > kRateLimit) {
    times_unix_s.erase(times_unix_s.begin());
  }
}

// Returns the earliest time at which one more event is allowed, given at most kRateLimit events in any
// `period_s`. `times_unix_s` holds the most recent events, oldest first. If no wait is needed, the result is
// 0 or a time that has passed.
std::int64_t rate_limit_end(const std::vector<std::int64_t>& times_unix_s, std::int64_t period_s,
                            std::int64_t now_unix_s) {
  return times_unix_s.size() < kRateLimit || is_from_the_future(times_unix_s.front(), now_unix_s)
             ? 0
             : times_unix_s.front() + period_s;
}

// Returns the seconds to wait after `failures` failed validations in a row:
// - The first retries come quickly, because the server may just have picked a dead node's address.
// - Retries every 15 minutes suit an operator who is still correcting DNS or a firewall.
// - Later retries are rare, because Let's Encrypt pauses a domain after about 1,000 failures in a row.
std::int64_t wait_after_failed_validations(std::uint32_t failures) {
  constexpr std::array<std::int64_t, 3> kFirstWaits = {5, 30, 3 * kMinute_s};
  if (failures <= kFirstWaits.size()) {
    return kFirstWaits.at(failures - 1);
  }
  if (failures <= 30) {
    return 15 * kMinute_s;
  }
  return failures <= 200 ? kHour_s : 6 * kHour_s;
}

void begin_backoff(Backoff& backoff, const Situation& situation, std::int64_t wait_s, std::string error) {
  backoff.failed_unix_s = situation.now_unix_s;
  backoff.retry_unix_s = situation.now_unix_s + wait_s;
  backoff.settings_hash = settings_hash(situation.settings);
  backoff.error = std::move(error);
}

std::int64_t backoff_end(const Backoff& backoff, const Situation& situation) {
  if (backoff.error.empty() || is_from_the_future(backoff.failed_unix_s, situation.now_unix_s)) {
    return 0;
  }
  // An operator who has corrected a setting need not wait, unless the server asked for the wait.
  const bool are_settings_new = backoff.settings_hash != settings_hash(situation.settings);
  return std::max(are_settings_new ? 0 : backoff.retry_unix_s, backoff.server_retry_unix_s);
}

bool has_keys_to_distrust(const State& state, const Situation& situation) {
  const auto is_exposed = [&situation](const StoredCertificate& certificate) {
    return certificate.generation != situation.generation;
  };
  return !state.former.exposed_accounts.empty() || std::ranges::any_of(state.former.certificates, is_exposed);
}

}  // namespace

Step due_step(const State& state, const Situation& situation) {
  const std::int64_t now_unix_s = situation.now_unix_s;
  if (state.directory_url != situation.settings.directory_url) {
    return Step::switch_server;
  }
  // Retire an ACME account whose key is exposed, but not while the current order may have been finalized.
  // The server may already have issued a certificate for such an order. That certificate's key is exposed
  // too, so the cluster must download the certificate to be able to revoke it. Retiring the account would
  // discard the order and prevent the download.
  if (!state.account.key_pem.empty() && state.account.generation != situation.generation &&
      state.order.key_pem.empty()) {
    return Step::retire_account;
  }
  if (next_attempt_time(state, situation) <= now_unix_s) {
    return state.order.url.empty() ? Step::start_order : Step::advance_order;
  }
  if (has_keys_to_distrust(state, situation) && has_wait_ended(state.former.retry_unix_s, now_unix_s)) {
    return Step::distrust_former_keys;
  }
  if (renewal_time(state, situation) > now_unix_s &&
      has_wait_ended(state.certificate.next_window_check_unix_s, now_unix_s)) {
    return Step::check_renewal_window;
  }
  return Step::none;
}

std::int64_t renewal_time(const State& state, const Situation& situation) {
  const StoredCertificate& certificate = state.certificate;
  if (certificate.chain_pem.empty() || certificate.directory_url != state.directory_url ||
      certificate.generation != situation.generation) {
    return 0;
  }
  const std::int64_t lifetime_s = certificate.lifetime_s();
  const bool is_suggested = certificate.suggested_renewal_unix_s != 0;
  // Renew at the time that the server suggests, but at the latest with a sixth of the lifetime left, so that
  // failed validations can be retried. Without a suggestion, renew with a third of the lifetime left.
  const std::int64_t due_unix_s = is_suggested ? std::min(certificate.suggested_renewal_unix_s,
                                                          certificate.not_after_unix_s - lifetime_s / 6)
                                               : certificate.not_after_unix_s - lifetime_s / 3;
  if (is_from_the_future(certificate.obtained_unix_s, situation.now_unix_s)) {
    return due_unix_s;
  }
  // Never renew a certificate that was obtained very recently. If this cluster's clock is far ahead, every
  // new certificate seems due at once. Without a minimum age, the cluster would then order one certificate
  // after another.
  const std::int64_t minimum_age_s = std::min(lifetime_s / 10, is_suggested ? kHour_s : 2 * tls::kDay_s);
  return std::max(due_unix_s, certificate.obtained_unix_s + minimum_age_s);
}

std::int64_t next_attempt_time(const State& state, const Situation& situation) {
  const std::int64_t retry_unix_s = backoff_end(state.backoff, situation);
  if (!state.order.url.empty()) {
    return retry_unix_s;
  }
  return std::max({retry_unix_s, renewal_time(state, situation),
                   rate_limit_end(state.history.failed_validations_unix_s, kHour_s, situation.now_unix_s),
                   certificate_limit_end(state.history, situation.now_unix_s)});
}

// Returns the earliest time at which the rate limit allows another certificate. The limit is counted over one
// week, as at Let's Encrypt, or over the last certificate's lifetime if that is shorter. An ACME server that
// issues such short-lived certificates has to allow more frequent renewals.
std::int64_t certificate_limit_end(const RateHistory& history, std::int64_t now_unix_s) {
  const std::int64_t period_s =
      history.last_lifetime_s > 0 ? std::min(history.last_lifetime_s, kWeek_s) : kWeek_s;
  return rate_limit_end(history.certificates_unix_s, period_s, now_unix_s);
}

void record_failed_request(State& state, const Situation& situation, std::string error,
                           std::int64_t retry_after_s) {
  state.backoff.failed_requests += 1;
  const std::int64_t doubled_s = std::int64_t{1} << std::min(state.backoff.failed_requests, 20U);
  begin_backoff(state.backoff, situation, std::min(doubled_s, kHour_s), std::move(error));
  state.backoff.server_retry_unix_s = situation.now_unix_s + retry_after_s;
}

void record_failed_validation(State& state, const Situation& situation, std::string error) {
  state.backoff.failed_requests = 0;  // The ACME server reported this failure, so it is reachable.
  state.backoff.failed_validations += 1;
  begin_backoff(state.backoff, situation, wait_after_failed_validations(state.backoff.failed_validations),
                std::move(error));
  state.backoff.server_retry_unix_s = 0;
  remember_event(state.history.failed_validations_unix_s, situation.now_unix_s);
}

void record_issuance(RateHistory& history, std::int64_t now_unix_s) {
  remember_event(history.certificates_unix_s, now_unix_s);
}

void apply_renewal_window(StoredCertificate& certificate,
                          const acme::Result<std::optional<acme::RenewalWindow>>& window,
                          std::int64_t now_unix_s) {
  // The default time between two checks of the renewal window (RFC 9773, section 4.3.3).
  constexpr std::int64_t kUsualInterval_s = 6 * kHour_s;
  if (!window || !*window) {
    certificate.next_window_check_unix_s = now_unix_s + (window ? tls::kDay_s : kUsualInterval_s);
    return;
  }
  const auto& [start_unix_s, end_unix_s, retry_after_s] = **window;
  certificate.next_window_check_unix_s =
      now_unix_s + (retry_after_s > 0 ? std::clamp(retry_after_s, kMinute_s, tls::kDay_s) : kUsualInterval_s);
  // Choose a random time in the window, so that the server's clients do not all renew at once. An earlier
  // choice is kept while it lies in the window.
  std::int64_t& chosen_unix_s = certificate.suggested_renewal_unix_s;
  if (chosen_unix_s < start_unix_s || chosen_unix_s > end_unix_s || chosen_unix_s == 0) {
    std::random_device random;
    chosen_unix_s =
        std::max<std::int64_t>(std::uniform_int_distribution(start_unix_s, end_unix_s)(random), 1);
  }
}

}  // namespace parley::operations::public_certificate
