// CertificateAuthority is the cluster's private CA (docs/security.md). A machine belongs to the cluster if it
// holds a certificate from this CA. Every node has the CA's private key and issues its own certificate, so no
// machine is special and the operator never has to renew a node's certificate. The object is immutable.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tls/types.h"

namespace parley::tls {

class CertificateAuthority {
 public:
  // Creates a CA with a new key. If `domains` is not empty, the CA gets name constraints. The only host names
  // that it may then certify are those domains, their subdomains and localhost. IP addresses are not
  // restricted.
  [[nodiscard]] static Result<CertificateAuthority> create(const std::vector<std::string>& domains,
                                                           std::int64_t now_unix_s);
  // Loads a CA from PEM. Fails unless it is a self-signed CA certificate with a matching EC key.
  [[nodiscard]] static Result<CertificateAuthority> from_pem(const Credential& credential);

  // Creates a CA with a new key and the same name constraints as this one.
  [[nodiscard]] CertificateAuthority create_successor(std::int64_t now_unix_s) const;

  [[nodiscard]] const Credential& credential() const { return credential_; }
  // Returns the certificate followed by the private key, as one PEM text. To load that text again, pass it to
  // from_pem() as both the chain and the key of the Credential.
  [[nodiscard]] std::string to_pem_with_key() const { return credential_.chain_pem + credential_.key_pem; }
  // Returns the SHA-256 hash of the CA's certificate, as raw bytes.
  [[nodiscard]] const std::string& fingerprint() const { return fingerprint_; }
  // Returns 32 secret bytes that depend only on the CA's private key and on `purpose`.
  [[nodiscard]] std::string derive_key(std::string_view purpose) const;
  // Returns true if `host` is an IP address, or a valid host name that the name constraints permit.
  [[nodiscard]] bool may_certify(const std::string& host) const;
  // Issues a certificate with a new key for `node`. Hosts that may_certify() rejects are left out.
  [[nodiscard]] Credential issue_certificate(base::NodeId node, const std::vector<std::string>& hosts,
                                             std::int64_t now_unix_s) const;

 private:
  explicit CertificateAuthority(Credential credential);
  Credential credential_;
  std::string fingerprint_;
  // The CA's private key as a raw big-endian number, which is the input of derive_key(). The PEM text would
  // not do, because the same key can be encoded in several ways, and each would yield different derived keys.
  std::string private_number_;
};

}  // namespace parley::tls
