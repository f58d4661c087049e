// HttpsRedirect answers a plaintext request at a client port that requires TLS. It redirects a user who
// opened an http:// address to the same address under https://. All other requests get the error TLS_ONLY.
// Used only on the network thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "gateway/http/exchange.h"
#include "tls/certificate_manager.h"

namespace parley::gateway {

// Returns true if the path or an Authorization header shows that a plaintext request comes from a monitoring
// tool, an API client or a webhook's sender. Such a request must get an error instead of a redirect, for two
// reasons:
// - Some monitoring tools treat a redirect as success, so they would report an unhealthy node as healthy.
// - An API client that follows redirects would seem to work, but would keep sending each request to the
//   http:// address first, with its token in plaintext.
[[nodiscard]] bool is_from_program(const Request& request);

class HttpsRedirect final : public RequestHandler {
 public:
  // `on_refused` receives the client's address for each request that handle() does not redirect.
  HttpsRedirect(std::shared_ptr<const tls::CertificateManager> certificate_manager,
                std::function<void(const std::string&)> on_refused)
      : certificate_manager_(std::move(certificate_manager)), on_refused_(std::move(on_refused)) {}

  // Returns true if a connection that begins with these bytes can be redirected. Other connections are
  // refused before their request is read.
  [[nodiscard]] static bool may_redirect(std::string_view first_bytes) {
    return first_bytes.starts_with("GET ") || first_bytes.starts_with("HEAD ");
  }

  void handle(const std::shared_ptr<Exchange>& exchange, Request request) override;

  [[nodiscard]] std::shared_ptr<MessageReceiver> open_message_stream(
      const std::shared_ptr<Exchange>& /*exchange*/, const Request& /*head*/) override {
    return nullptr;
  }

  [[nodiscard]] Response make_rejection(const Request& head, unsigned status,
                                        const base::Error& error) override;

 private:
  [[nodiscard]] std::optional<std::string> https_url(const Request& request) const;

  const std::shared_ptr<const tls::CertificateManager> certificate_manager_;
  const std::function<void(const std::string&)> on_refused_;
};

}  // namespace parley::gateway
