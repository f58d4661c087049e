#include "gateway/server/tls_acceptor.h"

#include <spdlog/spdlog.h>

#include <array>
#include <utility>

namespace parley::gateway {

// A connection whose handshake has not finished. OpenSSL state is allocated only after the first byte
// arrives, so a silent connection is cheap.
class TlsAcceptor::PendingHandshake final : public ClientConnection,
                                            public std::enable_shared_from_this<PendingHandshake> {
 public:
  PendingHandshake(TlsAcceptor& acceptor, AcceptedSocket accepted)
      : acceptor_(acceptor),
        accepted_(std::move(accepted)),
        host_(accepted_.socket->remote_host()),
        deadline_(std::chrono::steady_clock::now() + acceptor.context_.limits.header_timeout) {}

  void close() override {
    if (std::exchange(accepted_.socket, nullptr)) {
      acceptor_.context_.remove_connection(accepted_.id);
    }
  }
  void drain() override { close(); }
  [[nodiscard]] bool is_timer_due(Time now) const override { return deadline_ <= now; }
  void on_timer(Time /*now*/) override { close(); }

  void wait_for(tls::Handshake wanted) {
    const auto on_ready = [weak = weak_from_this()] {
      if (const auto self = weak.lock()) {
        self->acceptor_.enqueue(weak, self->accepted_.socket->tls() != nullptr);
      }
    };
    if (wanted == tls::Handshake::wants_to_read) {
      accepted_.socket->when_readable(on_ready);
    } else {
      accepted_.socket->when_writable(on_ready);
    }
  }

  void advance() {
    if (accepted_.socket->tls() != nullptr) {
      continue_handshake();
      return;
    }
    std::array<char, 16> first_bytes{};
    const auto got = accepted_.socket->peek(first_bytes);
    if (got.has_ended) {
      close();
    } else if (got.bytes == 0) {
      wait_for(tls::Handshake::wants_to_read);
    } else if (first_bytes.front() == tls::kHandshakeRecordType) {
      accepted_.socket->accept_tls(acceptor_.callbacks_.get_tls_context());
      continue_handshake();
    } else {
      acceptor_.callbacks_.on_plaintext(std::move(accepted_), {first_bytes.data(), got.bytes});
    }
  }

 private:
  void continue_handshake() {
    tls::Stream& stream = *accepted_.socket->tls();
    const tls::Handshake state = stream.handshake();
    if (state == tls::Handshake::done) {
      acceptor_.callbacks_.on_established(std::move(accepted_));
    } else if (state != tls::Handshake::failed) {
      wait_for(state);
    } else {
      if (stream.failure()->kind != tls::Failure::Kind::disconnected) {
        acceptor_.log_rejection(host_, stream.failure()->message);
      }
      close();
    }
  }

  TlsAcceptor& acceptor_;
  AcceptedSocket accepted_;
  const std::string host_;  // Saved early, because the address is unavailable after a disconnect.
  const Time deadline_;
};

std::shared_ptr<ClientConnection> TlsAcceptor::add_connection(AcceptedSocket accepted) {
  auto handshake = std::make_shared<PendingHandshake>(*this, std::move(accepted));
  handshake->wait_for(tls::Handshake::wants_to_read);
  return handshake;
}

void TlsAcceptor::enqueue(std::weak_ptr<PendingHandshake> handshake, bool has_started) {
  queue_.insert(has_started ? queue_.begin() : queue_.end(), std::move(handshake));
  if (!std::exchange(is_slice_scheduled_, true)) {
    schedule_slice({});
  }
}

void TlsAcceptor::schedule_slice(std::chrono::milliseconds pause) {
  context_.loop.post_after(pause, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->run_slice();
    }
  });
}

void TlsAcceptor::run_slice() {
  constexpr std::chrono::milliseconds kSlice{2};
  const auto until = std::chrono::steady_clock::now() + kSlice;
  while (!queue_.empty() && std::chrono::steady_clock::now() < until) {
    const auto handshake = queue_.front().lock();
    queue_.pop_front();
    if (handshake) {
      handshake->advance();
    }
  }
  is_slice_scheduled_ = !queue_.empty();
  if (is_slice_scheduled_) {
    schedule_slice(kSlice);
  }
}

void TlsAcceptor::log_rejection(const std::string& host, std::string_view reason) {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_log_at_) {
    ++suppressed_lines_;
    return;
  }
  next_log_at_ = now + std::chrono::minutes(1);
  const std::size_t suppressed = std::exchange(suppressed_lines_, 0);
  spdlog::warn("a connection from {} failed: {}{}", host, reason,
               suppressed > 0 ? fmt::format(" ({} similar messages suppressed)", suppressed) : "");
}

}  // namespace parley::gateway
