// The objects of the ACME protocol (RFC 8555, section 7.1), reduced to the fields that Parley uses.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "outbound/request.h"

namespace parley::acme {

inline constexpr std::string_view kTlsAlpnChallenge = "tls-alpn-01";
inline constexpr std::string_view kHttpChallenge = "http-01";

// A problem document, in which the server explains an error (RFC 8555, section 6.7).
struct Problem {
  std::string type;    // Without the prefix "urn:ietf:params:acme:error:", such as "badNonce".
  std::string detail;  // One line of limited length, which is safe to print on a terminal.
};

struct Error {
  std::string message;                           // Describes the error to people.
  std::optional<outbound::FailureKind> failure;  // Set if no complete response arrived.
  unsigned http_status = 0;                      // Set if the response had an error status.
  std::string problem_type;                      // Set if that response was a problem document.
  std::int64_t retry_after_s = 0;                // The wait that the server asked for, if any.

  // Returns true if the ACME server refused the request for a lasting reason, so that repeating the request
  // will not help. An error page without a problem document does not count as a refusal, because the page may
  // come from a proxy.
  [[nodiscard]] bool is_refusal() const {
    return !problem_type.empty() && http_status >= 400 && http_status < 500 && http_status != 429 &&
           problem_type != "badNonce" && problem_type != "rateLimited";
  }
};

template <class T>
using Result = std::expected<T, Error>;

// The URLs of a server's operations. The last two are empty if the server does not offer the operation.
struct Directory {
  std::string new_nonce;
  std::string new_account;
  std::string new_order;
  std::string revoke_certificate;
  std::string renewal_info;
};

struct Account {
  std::string key_pem;
  std::string url;  // Empty until the account is registered.
};

// The status of an order, an authorization or a challenge. `invalid` also stands for the ACME statuses
// "expired", "revoked" and "deactivated", because an object with such a status can never become valid again.
enum class Status : std::uint8_t { pending, ready, processing, valid, invalid };

struct Order {
  Status status = Status::invalid;
  std::vector<std::string> authorization_urls;
  std::string finalize_url;
  std::string certificate_url;  // Set if the order is valid.
  std::optional<Problem> problem;
  std::int64_t retry_after_s = 0;  // The wait that the server asked for before the next poll, if any.
};

struct Challenge {
  std::string type;
  std::string url;
  std::string token;  // Has only the characters of base64url.
  Status status = Status::invalid;
  std::optional<Problem> problem;
};

struct Authorization {
  Status status = Status::invalid;
  std::vector<Challenge> challenges;  // Only those of the types kTlsAlpnChallenge and kHttpChallenge.
  std::int64_t retry_after_s = 0;
};

// The period in which the server recommends renewing a certificate (RFC 9773).
struct RenewalWindow {
  std::int64_t start_unix_s = 0;
  std::int64_t end_unix_s = 0;
  std::int64_t retry_after_s = 0;  // How long to wait before asking again, if the server said so.
};

}  // namespace parley::acme
