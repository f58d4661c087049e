// Verifies a server's certificate chain as a client would, without a connection.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "tls/types.h"

namespace parley::tls {

// The problems that a certificate can have, from least to most severe. Two of them may be harmless:
// - `missing_issuer`, because the clients may have installed the private CA that issued the certificate.
// - `wrong_name`, because a proxy in front of the node may serve the public name.
enum class ProblemKind : std::uint8_t { none, missing_issuer, wrong_name, invalid, invalid_cluster_ca };

// Returns the value for the "kind" label of the metric parley_certificate_problem.
[[nodiscard]] std::string_view name_of(ProblemKind kind);

struct CertificateProblem {
  ProblemKind kind = ProblemKind::none;
  std::string text;  // A message for the operator.
};

// Verifies the certificate chain of `server`, ignoring host names, and returns its most severe problem. The
// problem's `text` is worded to follow the words "the certificate in FILE".
//
// The known roots are those of the system, and the self-signed certificates in `extra_roots_pem`. An unknown
// root is not a problem in itself, because clients may have installed that root. But the issuer of the leaf
// certificate must be either in the chain or a known root. Otherwise the problem is `missing_issuer`.
[[nodiscard]] CertificateProblem verify_chain(const Credential& server, std::string_view extra_roots_pem,
                                              std::int64_t now_unix_s);

// Checks the validity period of the first certificate in `pem`. Returns an empty string if the certificate is
// valid now, and otherwise "has expired (…)", "is not valid yet (…)" or "cannot be read".
[[nodiscard]] std::string check_dates(std::string_view pem, std::int64_t now_unix_s);

}  // namespace parley::tls
