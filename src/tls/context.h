// Context holds the TLS settings for one end of a connection: protocol versions, ciphers, the certificate to
// present and the CAs to trust. Parley's choices of versions and ciphers are all made here. Copies of a
// Context share one OpenSSL context. Thread-safe.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "tls/types.h"

struct ssl_ctx_st;  // NOLINT(readability-identifier-naming): OpenSSL's name

namespace parley::tls {

// A client that offers this ALPN protocol may connect to the peer port without a certificate. Such a
// connection can only redeem a join token.
inline constexpr std::string_view kJoinProtocol = "parley-code/1";

class Context {
 public:
  // For serving clients and browsers. Allows TLS 1.2 and 1.3, and prefers HTTP/2.
  [[nodiscard]] static Result<Context> for_server(const Credential& credential);
  // For both ends of a connection between nodes. Requires TLS 1.3 and a certificate from the given CA.
  [[nodiscard]] static Result<Context> for_peers(const Credential& credential, const std::string& ca_pem);
  // For a client that verifies the server's certificate against the CAs in `trust`.
  [[nodiscard]] static Context for_client(const Trust& trust);
  // For a client that accepts any certificate, because it sends no secret or checks the certificate itself.
  [[nodiscard]] static Context for_unverified_client();
  // For a new machine that redeems a join token. The caller must check the server's certificate itself.
  [[nodiscard]] static Context for_join();

  // These describe the certificate that this context presents. The context must have one.
  [[nodiscard]] CertificateInfo certificate_info() const;
  [[nodiscard]] bool is_valid_for_host(const std::string& host) const;

 private:
  friend class Stream;
  Context();
  std::shared_ptr<ssl_ctx_st> context_;
};

}  // namespace parley::tls
