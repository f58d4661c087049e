// Signs ACME requests as JSON Web Signatures (RFC 8555, section 6.2), and computes two other values that ACME
// needs: the answer to a challenge, and a certificate's id for ARI.
#pragma once

#include <string>
#include <string_view>

#include "acme/types.h"
#include "tls/acme_certificates.h"

namespace parley::acme {

// Returns the body of a request to `url`. The request names its signer by `signer.url`, or by the signer's
// public key if `signer.url` is empty. An empty `payload` makes the request a read ("POST-as-GET").
[[nodiscard]] tls::Result<std::string> sign_request(const Account& signer, const std::string& url,
                                                    const std::string& nonce, std::string_view payload);

// Returns the answer to a challenge: the challenge's token and the hash of the account's public key (RFC
// 8555, section 8.1).
[[nodiscard]] tls::Result<std::string> key_authorization(const std::string& token,
                                                         std::string_view account_key_pem);

// Returns the id by which ACME Renewal Information (ARI) refers to a certificate (RFC 9773, section 4.1).
// Returns an empty string if the certificate has no Authority Key Identifier, which is part of the id.
[[nodiscard]] std::string renewal_id(const tls::IssuedCertificate& certificate);

}  // namespace parley::acme
