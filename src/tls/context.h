// Context holds the TLS settings for one end of a connection: protocol versions, ciphers, the certificate to
// present and the CAs to trust. All TLS that Parley runs itself gets its versions and ciphers from here.
// Connections through libcurl or the gRPC library do not use this class. Copies of a Context share one
// OpenSSL context. Thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "tls/types.h"

struct ssl_ctx_st;  // NOLINT(readability-identifier-naming): OpenSSL's name

namespace parley::tls {

// A client that offers this ALPN protocol may connect to the peer port without a certificate. Such a
// connection can only redeem a join token.
inline constexpr std::string_view kJoinProtocol = "parley-code/1";
// An ACME server offers this ALPN protocol to check a TLS-ALPN-01 challenge (RFC 8737). The handshake is the
// whole check, so the connection must be closed afterwards.
inline constexpr std::string_view kAcmeProtocol = "acme-tls/1";

struct HostCertificates;

class Context {
 public:
  // For serving clients and browsers. Allows TLS 1.2 and 1.3, and prefers HTTP/2.
  [[nodiscard]] static Result<Context> for_server(const Credential& credential);
  // For answering a TLS-ALPN-01 challenge. The only ALPN protocol that it accepts is kAcmeProtocol.
  [[nodiscard]] static Result<Context> for_challenge(const Credential& credential);
  // For both ends of a connection between nodes. Requires TLS 1.3. This end presents `credential`, which the
  // CA in `ca_pem` must have issued. The other end must present a certificate from the CA in `ca_pem` or in
  // `other_ca_pem`. Only a client that offers kJoinProtocol may omit its certificate.
  [[nodiscard]] static Result<Context> for_peers(const Credential& credential, const std::string& ca_pem,
                                                 const std::string& other_ca_pem = {});
  // For a client that verifies the server's certificate against the CAs in `trust`.
  [[nodiscard]] static Context for_client(const Trust& trust);
  // For a client that trusts only the system's CAs. Unlike for_client(), it ignores the environment variables
  // SSL_CERT_FILE and SSL_CERT_DIR, as the gRPC library does.
  [[nodiscard]] static Context for_client_with_system_cas();
  // For a client that accepts any certificate. Such a client must either send no secret, or check the
  // server's certificate itself.
  [[nodiscard]] static Context for_unverified_client();
  // For a new machine that redeems a join token. The caller must check the server's certificate itself.
  [[nodiscard]] static Context for_join();

  // Returns a copy of this server context with additional certificates. HostCertificates describes which
  // clients get one of them instead of the context's own certificate.
  [[nodiscard]] Context with(HostCertificates certificates) const;

  // Describes the public certificate if with() has added one. Otherwise describes the context's own
  // certificate. Do not call this on a context that has neither.
  [[nodiscard]] CertificateInfo certificate_info() const;
  // Returns true if a client that asks for `host` gets a certificate that is valid for `host`.
  [[nodiscard]] bool is_valid_for_host(const std::string& host) const;

 private:
  friend class Stream;
  friend class CertificateSelector;
  Context();
  std::shared_ptr<ssl_ctx_st> context_;
  // The certificates that with() has added. Null if this context was not created by with().
  std::shared_ptr<const HostCertificates> host_certificates_;
};

// The certificates that a server presents only to clients that ask for a certain host name (SNI).
struct HostCertificates {
  struct Entry {
    std::string host;
    Context context;
  };
  std::optional<Entry> public_certificate;
  // The certificate that answers a TLS-ALPN-01 challenge. It is presented only to a client that asks for
  // `challenge->host` and offers kAcmeProtocol through ALPN.
  std::optional<Entry> challenge;
};

}  // namespace parley::tls
