#include "gateway/server/join_token_handler.h"

#include <spdlog/spdlog.h>

#include <array>
#include <stop_token>
#include <utility>

#include "tls/join_token.h"

namespace parley::gateway {
namespace {

// How long redeeming a token and sending the response may take. Besides the CA, the response can contain
// up to tls::kMaxJoinPayloadBytes of data for the joining machine, such as settings. This timeout is long
// enough to send that much over a slow connection.
constexpr std::chrono::seconds kJoinResponseTimeout{60};

class JoinTokenHandler final : public ClientConnection,
                               public std::enable_shared_from_this<JoinTokenHandler> {
 public:
  JoinTokenHandler(ConnectionContext& context, TlsAcceptor& tls_acceptor, JoinTokenRedeemer& redeemer,
                   AcceptedSocket accepted)
      : context_(context), tls_acceptor_(tls_acceptor), redeemer_(redeemer), accepted_(std::move(accepted)) {}

  void close() override {
    cancellation_.request_stop();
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
    deadline_ = std::chrono::steady_clock::now() + kJoinResponseTimeout;
    auto on_result = [weak = weak_from_this()](tls::Result<std::string> response) {
      if (const auto self = weak.lock(); self && self->accepted_.socket) {
        self->respond(std::move(response));
      }
    };
    if (!redeemer_.try_submit({.request = std::string(request_.data(), received_bytes_),
                               .cancellation = cancellation_.get_token(),
                               .on_result = std::move(on_result)})) {
      respond(std::unexpected("too many join tokens are waiting to be checked"));
      return;
    }
    close_when_machine_disconnects();
  }

  // Closes the connection if the joining machine disconnects. Closing cancels the token check if the check is
  // still queued. The check then does not use up the token, so the machine can try again with the same token.
  void close_when_machine_disconnects() {
    accepted_.socket->when_readable([weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self || !self->response_.empty()) {
        return;
      }
      const auto got = self->accepted_.socket->read(self->context_.scratch.first(1));
      if (got.has_ended) {
        self->close();
      } else if (got.bytes == 0) {
        // Nothing was read, so keep waiting for a disconnect. The handler stops this check if the machine
        // sends extra bytes after its request.
        self->close_when_machine_disconnects();
      }
    });
  }

  void respond(tls::Result<std::string> response) {
    const std::string host = accepted_.socket->remote_host();
    if (!response) {
      tls_acceptor_.log_rejection(host, response.error());
      close();
      return;
    }
    spdlog::info("{} presented a valid join token; sending it the cluster's CA", host);
    response_ = *std::move(response);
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
  JoinTokenRedeemer& redeemer_;
  AcceptedSocket accepted_;
  Time deadline_ = std::chrono::steady_clock::now() + context_.limits.header_timeout;
  std::array<char, tls::kJoinTokenHalfBytes + tls::kJoinClaimBytes> request_{};
  std::size_t received_bytes_ = 0;
  std::stop_source cancellation_;
  std::string response_;
  std::size_t sent_bytes_ = 0;
};

}  // namespace

std::shared_ptr<ClientConnection> start_join_token_handler(ConnectionContext& context,
                                                           TlsAcceptor& tls_acceptor,
                                                           JoinTokenRedeemer& redeemer,
                                                           AcceptedSocket accepted) {
  auto handler = std::make_shared<JoinTokenHandler>(context, tls_acceptor, redeemer, std::move(accepted));
  handler->wait_for_secret();
  return handler;
}

}  // namespace parley::gateway
