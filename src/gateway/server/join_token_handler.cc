#include "gateway/server/join_token_handler.h"

#include <spdlog/spdlog.h>

#include <array>
#include <ctime>
#include <utility>

#include "tls/join_token.h"

namespace parley::gateway {
namespace {

class CodeBringer final : public ClientConnection, public std::enable_shared_from_this<CodeBringer> {
 public:
  CodeBringer(ConnectionHome& home, TlsGate& gate, const tls::Keyring& keyring, Accepted accepted)
      : home_(home), gate_(gate), keyring_(keyring), accepted_(std::move(accepted)) {}

  void close() override {
    if (std::exchange(accepted_.socket, nullptr)) {
      home_.gone(accepted_.id);
    }
  }
  void drain() override { close(); }
  [[nodiscard]] bool is_due(Time now) const override { return closed_at_ <= now; }
  void on_due(Time /*now*/) override { close(); }

  void listen() {
    accepted_.socket->when_readable([weak = weak_from_this()] {
      if (const auto self = weak.lock()) {
        self->read();
      }
    });
  }

 private:
  void read() {
    const auto got = accepted_.socket->read(std::span(secret_).subspan(heard_bytes_));
    heard_bytes_ += got.bytes;
    if (heard_bytes_ == secret_.size()) {
      answer();
    } else if (!got.has_ended) {
      listen();
      return;
    }
    close();
  }

  void answer() {
    const std::string host = accepted_.socket->other_host();
    const auto authority = keyring_.redeem({secret_.data(), secret_.size()}, std::time(nullptr));
    if (!authority) {
      gate_.tell_refused(host, authority.error());
      return;
    }
    spdlog::info("{} has brought a code, and gets the cluster's authority", host);
    const std::array<std::string_view, 1> all = {*authority};
    // One small TLS record always fits into the send buffer of a new socket.
    (void)accepted_.socket->write(all);
  }

  ConnectionHome& home_;
  TlsGate& gate_;
  const tls::Keyring& keyring_;
  Accepted accepted_;
  const Time closed_at_ = std::chrono::steady_clock::now() + home_.limits.header_timeout;
  std::array<char, tls::kCodeHalfBytes> secret_{};
  std::size_t heard_bytes_ = 0;
};

}  // namespace

std::shared_ptr<ClientConnection> hear_code(ConnectionHome& home, TlsGate& gate, const tls::Keyring& keyring,
                                            Accepted accepted) {
  auto bringer = std::make_shared<CodeBringer>(home, gate, keyring, std::move(accepted));
  bringer->listen();
  return bringer;
}

}  // namespace parley::gateway
