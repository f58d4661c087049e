// RedirectPort answers the requests on the plaintext port that the setting `redirect-http` opens, which is
// usually port 80. It answers the ACME server's HTTP-01 challenge, and redirects browsers to the node's
// advertised https address. The API is not available on this port. Used only on the network thread.
#pragma once

#include <memory>
#include <utility>

#include "base/net/web_address.h"
#include "gateway/http/exchange.h"
#include "tls/certificate_manager.h"

namespace parley::gateway {

class RedirectPort final : public RequestHandler {
 public:
  RedirectPort(std::shared_ptr<const tls::CertificateManager> certificate_manager, base::WebAddress target)
      : certificate_manager_(std::move(certificate_manager)), target_(std::move(target)) {}

  void handle(const std::shared_ptr<Exchange>& exchange, Request request) override;

  [[nodiscard]] std::shared_ptr<MessageReceiver> open_message_stream(
      const std::shared_ptr<Exchange>& /*exchange*/, const Request& /*head*/) override {
    return nullptr;
  }

  [[nodiscard]] Response make_rejection(const Request& head, unsigned status,
                                        const base::Error& error) override;

 private:
  [[nodiscard]] Response response_to(const Request& request);

  const std::shared_ptr<const tls::CertificateManager> certificate_manager_;
  const base::WebAddress target_;
};

}  // namespace parley::gateway
