#include "gateway/server/join_token_handler.h"

#include <spdlog/spdlog.h>

#include <array>
#include <ctime>
#include <utility>

#include "tls/join_token.h"

namespace parley::gateway {
namespace {

constexpr std::chrono::seconds kJoinResponseTimeout{60};  // Enough for the largest payload on a slow line.

class JoinTokenHandler final : public ClientConnection,
                               public std::enable_shared_from_this<JoinTokenHandler> {
 public:
  JoinTokenHandler(ConnectionContext& context, TlsAcceptor& tls_acceptor, const tls::Keyring& keyring,
                   AcceptedSocket accepted)
      : context_(context), tls_acceptor_(tls_acceptor), keyring_(keyring), accepted_(std::move(accepted)) {}

  void close() override {
    if (std::exchange(accepted_.socket, nullptr)) {
      context_.remove_connection(accepted_.id);
    }
  }
  void drain() override { close(); }
  [[nodiscard]] bool is_timer_due(Time now) const override { return deadline_ <= now; }
  void on_timer(Time /*now*/) override { close(); }

  void wait_for_secret() {
    accepted_.socket->when_readable([weak = weak_from_this()] {
      if (const auto self = weak.lock()) {
        self->read_secret();
      }
    });
  }

 private:
  void read_secret() {
    const auto got = accepted_.socket->read(std::span(request_).subspan(received_bytes_));
    received_bytes_ += got.bytes;
    if (received_bytes_ >= tls::kJoinTokenHalfBytes) {
      redeem_token();
    } else if (got.has_ended) {
      close();
    } else {
      wait_for_secret();
    }
  }

  void redeem_token() {
    const std::string host = accepted_.socket->remote_host();
    auto response = keyring_.redeem_join_token({request_.data(), received_bytes_}, std::time(nullptr));
    if (!response) {
      tls_acceptor_.log_rejection(host, response.error());
      close();
      return;
    }
    spdlog::info("{} presented a valid join token; sending it the cluster's CA", host);
    response_ = *std::move(response);
    deadline_ = std::chrono::steady_clock::now() + kJoinResponseTimeout;
    write_response();
  }

  void write_response() {
    while (sent_bytes_ < response_.size()) {
      const std::array<std::string_view, 1> rest = {std::string_view(response_).substr(sent_bytes_)};
      const auto written = accepted_.socket->write(rest);
      if (written.has_ended) {
        break;
      }
      if (written.bytes == 0) {
        accepted_.socket->when_writable([weak = weak_from_this()] {
          if (const auto self = weak.lock()) {
            self->write_response();
          }
        });
        return;
      }
      sent_bytes_ += written.bytes;
    }
    close();
  }

  ConnectionContext& context_;
  TlsAcceptor& tls_acceptor_;
  const tls::Keyring& keyring_;
  AcceptedSocket accepted_;
  Time deadline_ = std::chrono::steady_clock::now() + context_.limits.header_timeout;
  std::array<char, tls::kJoinTokenHalfBytes + tls::kJoinClaimBytes> request_{};
  std::size_t received_bytes_ = 0;
  std::string response_;
  std::size_t sent_bytes_ = 0;
};

}  // namespace

std::shared_ptr<ClientConnection> start_join_token_handler(ConnectionContext& context,
                                                           TlsAcceptor& tls_acceptor,
                                                           const tls::Keyring& keyring,
                                                           AcceptedSocket accepted) {
  auto handler = std::make_shared<JoinTokenHandler>(context, tls_acceptor, keyring, std::move(accepted));
  handler->wait_for_secret();
  return handler;
}

}  // namespace parley::gateway
