// Verifies a server's certificate chain as a client would, without a connection.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "tls/types.h"

namespace parley::tls {

// Ordered by severity. The first two problems may be harmless: clients may have installed a private CA, and a
// proxy in front may serve the public name.
enum class ProblemKind : std::uint8_t { none, missing_issuer, wrong_name, invalid, invalid_cluster_ca };

// Returns the value for the "kind" label of the metric parley_certificate_problem.
[[nodiscard]] std::string_view name_of(ProblemKind kind);

struct CertificateProblem {
  ProblemKind kind = ProblemKind::none;
  std::string text;  // A message for the operator.
};

// Returns the most severe problem of the chain, ignoring host names. The text continues a sentence that
// starts with "the certificate in FILE". Trusted roots are the system's and the self-signed certificates in
// `extra_roots_pem`. An unknown root is not a problem as long as the chain includes the leaf's issuer.
[[nodiscard]] CertificateProblem verify_chain(const Credential& server, std::string_view extra_roots_pem,
                                              std::int64_t now_unix_s);

// Returns "has expired (…)" or "is not valid yet (…)" for the first certificate in `pem`, or an empty string.
[[nodiscard]] std::string check_dates(std::string_view pem, std::int64_t now_unix_s);

}  // namespace parley::tls
