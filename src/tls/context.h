// Context: what one end shows and demands: versions, ciphers, certificates. All of Parley's choices about TLS
// are here. Owned by: all its copies. Any thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "tls/types.h"

struct ssl_ctx_st;  // NOLINT(readability-identifier-naming): OpenSSL's name

namespace parley::tls {

// Who asks for it (ALPN) comes to the peer port without a certificate, and may do nothing but bring a code.
inline constexpr std::string_view kCodeProtocol = "parley-code/1";

class Context {
 public:
  // Towards clients and browsers: TLS 1.2 and 1.3; HTTP/2 where they can.
  [[nodiscard]] static Result<Context> serving(const Credential& own);
  // Both ends of a connection between nodes: TLS 1.3, and the other end has a certificate of this authority.
  [[nodiscard]] static Result<Context> among_peers(const Credential& own, const std::string& authority_pem);
  [[nodiscard]] static Context believing(const Trust& trust);
  // Takes any certificate: for whoever only looks, or judges it afterwards.
  [[nodiscard]] static Context looking();
  [[nodiscard]] static Context bringing_code();

  // Of the certificate that it shows.
  [[nodiscard]] CertificateFacts own() const;
  [[nodiscard]] bool proves(const std::string& host) const;

 private:
  friend class Stream;
  Context();
  std::shared_ptr<ssl_ctx_st> context_;
};

}  // namespace parley::tls
