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
inline constexpr std::string_view kCodeProtocol = "parley-code/1";

class Context {
 public:
  // For serving clients and browsers. Allows TLS 1.2 and 1.3, and prefers HTTP/2.
  [[nodiscard]] static Result<Context> serving(const Credential& own);
  // For both ends of a connection between nodes. Requires TLS 1.3 and a certificate from the given CA.
  [[nodiscard]] static Result<Context> among_peers(const Credential& own, const std::string& authority_pem);
  // For a client that verifies the server's certificate against the CAs in `trust`.
  [[nodiscard]] static Context believing(const Trust& trust);
  // For a client that accepts any certificate, because it sends no secret or checks the certificate itself.
  [[nodiscard]] static Context looking();
  // For a new machine that redeems a join token. The caller must check the server's certificate itself.
  [[nodiscard]] static Context bringing_code();

  // These describe the certificate that this context presents. The context must have one.
  [[nodiscard]] CertificateFacts own() const;
  [[nodiscard]] bool proves(const std::string& host) const;

 private:
  friend class Stream;
  Context();
  std::shared_ptr<ssl_ctx_st> context_;
};

}  // namespace parley::tls
