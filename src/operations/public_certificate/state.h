// Everything that the cluster remembers about the public certificate of one domain. It is stored as JSON in a
// single secret record, so that each step of an order is one atomic write.
//
// A key's *generation* is the number of CA rotations that had finished when the key was created. If another
// rotation has finished since, the key is *exposed*: the machine that the rotation shut out may have read it.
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
  // The key of the ordered certificate. Once it is stored, the server may have issued that certificate.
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

// The failures since the last certificate was obtained.
struct Backoff {
  std::uint32_t failed_requests = 0;
  std::uint32_t failed_validations = 0;
  std::int64_t failed_unix_s = 0;
  std::int64_t retry_unix_s = 0;
  std::int64_t server_retry_unix_s = 0;  // From the header Retry-After.
  std::string settings_hash;             // Identifies the settings with which the last attempt failed.
  std::string error;
  bool operator==(const Backoff&) const = default;
};

// The times of recent events that the server's rate limits count, oldest first.
struct RateHistory {
  std::vector<std::int64_t> failed_validations_unix_s;
  std::vector<std::int64_t> certificates_unix_s;
  std::int64_t last_lifetime_s = 0;  // Of the newest certificate.
  bool operator==(const RateHistory&) const = default;
};

// The keys that are no longer in use. The server must be told to distrust them if they are exposed.
struct FormerKeys {
  std::vector<StoredAccount> exposed_accounts;
  // Each `chain_pem` holds only the certificate, not its issuers.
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

// Returns the name of the domain's secret, which is also the topic of the nodes' requests about it.
[[nodiscard]] std::string secret_name(const std::string& domain);
[[nodiscard]] base::Result<VersionedState> read_state(const SecretRecords& secrets, const std::string& domain,
                                                      node::ReadMode mode);
[[nodiscard]] std::string to_json_text(const State& state);

// What a node reports about itself to the node that advances an order.
struct NodeReport {
  std::uint64_t installed_version = 0;  // The version of the record whose contents the node presents.
  bool answers_http = false;
  std::string directory_url;
};
[[nodiscard]] std::string to_json_text(const NodeReport& report);
[[nodiscard]] std::optional<NodeReport> parse_node_report(std::string_view text);

}  // namespace parley::operations::public_certificate
