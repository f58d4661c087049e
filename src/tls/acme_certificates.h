// Builds and reads the X.509 objects that an ACME order needs. Any thread may call these functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "tls/types.h"

namespace parley::tls {

// Returns a certificate signing request (CSR) for `domain`, in DER.
[[nodiscard]] Result<std::string> create_signing_request(std::string_view key_pem, const std::string& domain);

// Returns the self-signed certificate that answers a TLS-ALPN-01 challenge (RFC 8737, section 3). The key
// authorization is the text with which an ACME client proves that it controls the domain.
[[nodiscard]] Credential create_challenge_certificate(const std::string& domain,
                                                      std::string_view key_authorization,
                                                      std::int64_t now_unix_s);

// Describes a certificate that an ACME server has issued.
struct IssuedCertificate {
  std::int64_t not_before_unix_s = 0;
  std::int64_t not_after_unix_s = 0;
  std::string pem;               // The domain's certificate alone, without the rest of the chain.
  std::string der;               // The same in DER.
  std::string authority_key_id;  // Empty if the certificate lacks this extension.
  // The serial number as the content bytes of a DER integer. DER puts a zero byte in front of a positive
  // number whose highest bit is set, and that byte is included.
  std::string serial_number;
};
// Fails unless `credential.chain_pem` contains a certificate that matches the credential's key. That
// certificate must also be valid for `domain`.
[[nodiscard]] Result<IssuedCertificate> inspect_issued_certificate(const Credential& credential,
                                                                   const std::string& domain);

}  // namespace parley::tls
