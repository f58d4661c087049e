#include "gateway/server/tls_acceptor.h"

#include <spdlog/spdlog.h>

#include <array>
#include <utility>

namespace parley::gateway {

// A connection whose handshake has not finished. OpenSSL state is allocated only after the first byte
// arrives, so a silent connection is cheap.
class TlsGate::Arrival final : public ClientConnection, public std::enable_shared_from_this<Arrival> {
 public:
  Arrival(TlsGate& gate, Accepted accepted)
      : gate_(gate),
        accepted_(std::move(accepted)),
        host_(accepted_.socket->other_host()),
        closed_at_(std::chrono::steady_clock::now() + gate.home_.limits.header_timeout) {}

  void close() override {
    if (std::exchange(accepted_.socket, nullptr)) {
      gate_.home_.gone(accepted_.id);
    }
  }
  void drain() override { close(); }
  [[nodiscard]] bool is_due(Time now) const override { return closed_at_ <= now; }
  void on_due(Time /*now*/) override { close(); }

  void wait_for(tls::Handshake wanted) {
    const auto then = [weak = weak_from_this()] {
      if (const auto self = weak.lock()) {
        self->gate_.line_up(weak, self->accepted_.socket->tls() != nullptr);
      }
    };
    if (wanted == tls::Handshake::wants_to_read) {
      accepted_.socket->when_readable(then);
    } else {
      accepted_.socket->when_writable(then);
    }
  }

  void take_turn() {
    if (accepted_.socket->tls() != nullptr) {
      shake_hands();
      return;
    }
    std::array<char, 16> first{};
    const auto got = accepted_.socket->peek(first);
    if (got.has_ended) {
      close();
    } else if (got.bytes == 0) {
      wait_for(tls::Handshake::wants_to_read);
    } else if (first.front() == tls::kFirstByte) {
      accepted_.socket->accept_tls(gate_.ways_.context());
      shake_hands();
    } else {
      gate_.ways_.in_clear(std::move(accepted_), {first.data(), got.bytes});
    }
  }

 private:
  void shake_hands() {
    tls::Stream& stream = *accepted_.socket->tls();
    const tls::Handshake state = stream.shake_hands();
    if (state == tls::Handshake::done) {
      gate_.ways_.secured(std::move(accepted_));
    } else if (state != tls::Handshake::failed) {
      wait_for(state);
    } else {
      if (stream.failure()->kind != tls::Failure::Kind::gone) {
        gate_.tell_refused(host_, stream.failure()->why);
      }
      close();
    }
  }

  TlsGate& gate_;
  Accepted accepted_;
  const std::string host_;  // Saved early, because the address is unavailable after a disconnect.
  const Time closed_at_;
};

std::shared_ptr<ClientConnection> TlsGate::admit(Accepted accepted) {
  auto arrival = std::make_shared<Arrival>(*this, std::move(accepted));
  arrival->wait_for(tls::Handshake::wants_to_read);
  return arrival;
}

void TlsGate::line_up(std::weak_ptr<Arrival> arrival, bool is_begun) {
  line_.insert(is_begun ? line_.begin() : line_.end(), std::move(arrival));
  if (!std::exchange(is_serving_, true)) {
    serve_after({});
  }
}

void TlsGate::serve_after(std::chrono::milliseconds pause) {
  home_.loop.post_after(pause, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->serve();
    }
  });
}

void TlsGate::serve() {
  constexpr std::chrono::milliseconds kAtOnce{2};
  const auto until = std::chrono::steady_clock::now() + kAtOnce;
  while (!line_.empty() && std::chrono::steady_clock::now() < until) {
    const auto arrival = line_.front().lock();
    line_.pop_front();
    if (arrival) {
      arrival->take_turn();
    }
  }
  is_serving_ = !line_.empty();
  if (is_serving_) {
    serve_after(kAtOnce);
  }
}

void TlsGate::tell_refused(const std::string& host, std::string_view why) {
  const auto now = std::chrono::steady_clock::now();
  if (now < quiet_until_) {
    ++untold_;
    return;
  }
  quiet_until_ = now + std::chrono::minutes(1);
  const std::size_t others = std::exchange(untold_, 0);
  spdlog::warn("a connection from {} is refused: {}{}", host, why,
               others > 0 ? fmt::format(" ({} more since the last such line)", others) : "");
}

}  // namespace parley::gateway
