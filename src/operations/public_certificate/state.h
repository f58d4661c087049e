// Everything that the cluster remembers about the public certificate of one domain. It is stored as JSON in a
// single secret record, so that each step of an order is one atomic write.
//
// A key's *generation* is the number of CA rotations that had finished when the key was created. If another
// rotation has finished since, the key is *exposed*. The purpose of a rotation is to shut out a machine, such
// as a lost one, and that machine may have read the key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "operations/secrets/secret_records.h"

namespace parley::operations::public_certificate {

struct StoredAccount {
  std::string key_pem;  // Empty if there is no account.
  std::string url;      // Empty until the account is registered.
  std::string email;
  std::uint64_t generation = 0;
  bool operator==(const StoredAccount&) const = default;
};

struct StoredOrder {
  std::string url;  // Empty if no order is in progress.
  std::int64_t started_unix_s = 0;
  // The challenge that all nodes must answer. These fields are empty until one has been chosen.
  std::string challenge_type;
  std::string token;
  std::string key_authorization;
  bool is_validation_requested = false;
  // The private key for the ordered certificate. It is saved just before the order is finalized. So if it is
  // not empty, the order may have been finalized, and the server may have issued the certificate already.
  std::string key_pem;
  std::uint64_t generation = 0;
  bool operator==(const StoredOrder&) const = default;
};

struct StoredCertificate {
  std::string chain_pem;  // Empty if there is no certificate.
  std::string key_pem;
  std::uint64_t generation = 0;
  std::string directory_url;
  std::string account_url;
  std::int64_t not_before_unix_s = 0;
  std::int64_t not_after_unix_s = 0;
  std::int64_t obtained_unix_s = 0;           // By the cluster's clock, which may differ from the server's.
  std::int64_t suggested_renewal_unix_s = 0;  // A time in the server's renewal window (ARI). 0 if unknown.
  std::int64_t next_window_check_unix_s = 0;

  [[nodiscard]] std::int64_t lifetime_s() const { return not_after_unix_s - not_before_unix_s; }
  bool operator==(const StoredCertificate&) const = default;
};

// The failures since the last certificate was obtained. A failed validation resets `failed_requests`.
struct Backoff {
  std::uint32_t failed_requests = 0;
  std::uint32_t failed_validations = 0;
  std::int64_t failed_unix_s = 0;
  std::int64_t retry_unix_s = 0;
  // The earliest time for a retry, if the ACME server has named one in a Retry-After header.
  std::int64_t server_retry_unix_s = 0;
  // A hash of the e-mail address, the trusted CAs and the proxy at the last failure. If the operator changes
  // one of these settings, the cause of the failure may be gone, so PublicCertificateTask retries without
  // waiting for `retry_unix_s`.
  std::string settings_hash;
  std::string error;
  bool operator==(const Backoff&) const = default;
};

// The times of recent events that the server's rate limits count, oldest first.
struct RateHistory {
  std::vector<std::int64_t> failed_validations_unix_s;
  std::vector<std::int64_t> certificates_unix_s;
  // The validity period of the newest certificate. PublicCertificateTask orders only a limited number of
  // certificates per week. If the validity period is shorter than a week, the limit applies per validity
  // period instead, so that renewals are not blocked.
  std::int64_t last_lifetime_s = 0;
  bool operator==(const RateHistory&) const = default;
};

// The ACME accounts and the certificates that are no longer in use, with their keys. A key counts as exposed
// if a CA rotation has finished since the key was created. If an account's key is exposed,
// PublicCertificateTask asks the ACME server to deactivate the account. If a certificate's key is exposed,
// the task asks the server to revoke the certificate.
struct FormerKeys {
  std::vector<StoredAccount> exposed_accounts;
  // Up to five of the most recently replaced certificates from the current ACME server. Each is kept with its
  // key, so that the certificate can be revoked if the key later counts as exposed. A certificate is removed
  // once it is revoked, or at the first replacement after it has expired. Each `chain_pem` holds only the
  // certificate, not its issuers.
  std::vector<StoredCertificate> certificates;
  std::int64_t retry_unix_s = 0;
  std::string error;
  bool operator==(const FormerKeys&) const = default;
};

struct State {
  std::string directory_url;  // The ACME server to which all fields except `certificate` refer.
  StoredAccount account;
  StoredOrder order;
  StoredCertificate certificate;
  Backoff backoff;
  RateHistory history;
  FormerKeys former;
  bool prefers_http = false;  // True if HTTP-01 is to be tried next, rather than TLS-ALPN-01.
  bool operator==(const State&) const = default;
};

// A State as it was read from its record.
struct VersionedState {
  State state;
  base::Position version;
  // True if the record exists but cannot be unsealed or parsed. `state` is then empty.
  bool is_unreadable = false;
};

// Returns the name of the secret record that holds the domain's State. The same name is the topic of the
// direct request that asks a node for its NodeReport.
[[nodiscard]] std::string secret_name(const std::string& domain);
[[nodiscard]] base::Result<VersionedState> read_state(const SecretRecords& secrets, const std::string& domain,
                                                      node::ReadMode mode);
[[nodiscard]] std::string to_json_text(const State& state);

// One node's response to a survey. The node that is obtaining the certificate collects these reports, for
// example to check that all nodes have installed a challenge before it asks the ACME server to validate.
struct NodeReport {
  // The version of the State record from which the node has taken the certificate and the challenge that it
  // currently serves.
  std::uint64_t installed_version = 0;
  bool answers_http = false;
  std::string directory_url;
};
[[nodiscard]] std::string to_json_text(const NodeReport& report);
[[nodiscard]] std::optional<NodeReport> parse_node_report(std::string_view text);

}  // namespace parley::operations::public_certificate
