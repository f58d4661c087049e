// The settings and the status of the public certificate, which the cluster obtains through ACME.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace parley::operations {

// The directory of Let's Encrypt's staging server, whose certificates browsers do not trust.
inline constexpr std::string_view kStagingDirectoryUrl =
    "https://acme-staging-v02.api.letsencrypt.org/directory";

struct PublicCertificateSettings {
  std::string directory_url;  // The ACME server, as acme_directory_url() returns it.
  std::string domain;         // The certificate's name, as certificate_domain() returns it.
  std::string email;          // The contact address of the ACME account. May be empty.
  // The CAs to trust when connecting to the ACME server over HTTPS. If empty, the system's CAs are trusted.
  std::string trusted_cas_pem;
  // The proxy for outgoing requests. PublicCertificateTask uses this value only to notice that the setting
  // has changed since the last failed attempt. The operator may have corrected the setting, so the task then
  // retries without a backoff.
  std::string outgoing_proxy;
  bool answers_http = false;  // True if this node listens on the redirect port, which HTTP-01 needs.
  // The file in which this node keeps a copy of the certificate and its key, so that it can present the
  // certificate at its next start before the replicated state is open. If empty, the node keeps no copy.
  std::string copy_file;
};

struct PublicCertificateStatus {
  std::string domain;
  std::optional<std::int64_t> issued_unix_s;   // Unset while the cluster has no certificate.
  std::optional<std::int64_t> expires_unix_s;  // Unset while the cluster has no certificate.
  // When the next order starts, or a failed step is retried. Unset if the attempt is already due, for example
  // while an order is making progress. Also unset while the cluster uses a different ACME server than the one
  // in this node's settings.
  std::optional<std::int64_t> next_attempt_unix_s;
  // Says why the last try to obtain a certificate failed, or what prevents a try, and what the operator can
  // do about it. Empty if nothing is wrong.
  std::string last_error;
  // After a CA rotation, the old ACME account is deactivated and the old certificate is revoked. This field
  // says why one of these steps has not succeeded yet. Such a failure does not affect the current
  // certificate.
  std::string revocation_error;
  bool is_from_staging = false;
  // True if the certificate in use is not from the configured ACME server, and so has yet to be replaced.
  bool is_from_other_server = false;
};

// These functions check and normalize what the operator wrote. An error is a message for the operator.

// Accepts "letsencrypt", "letsencrypt-staging" or the URL of an ACME directory.
[[nodiscard]] std::expected<std::string, std::string> acme_directory_url(std::string_view setting);
// Returns the host of --advertise-http in lower case and without a final dot. Rejects IP addresses.
[[nodiscard]] std::expected<std::string, std::string> certificate_domain(std::string_view host);
// Accepts an e-mail address, with or without "mailto:", or an empty text.
[[nodiscard]] std::expected<std::string, std::string> acme_email(std::string_view setting);

}  // namespace parley::operations
