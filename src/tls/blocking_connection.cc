#include "tls/blocking_connection.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>

#include "base/net/host_resolver.h"
#include "base/net/tcp_connect.h"

namespace parley::tls {
namespace {

std::unexpected<Failure> nobody(std::string why) {
  return std::unexpected(Failure{Failure::Kind::gone, std::move(why)});
}
std::unexpected<Failure> too_late() { return nobody("it does not answer in time"); }

bool wait_for(const base::Descriptor& socket, short events, Line::Time deadline) {
  for (auto now = std::chrono::steady_clock::now(); now < deadline; now = std::chrono::steady_clock::now()) {
    pollfd waiting{.fd = socket.number(), .events = events, .revents = 0};
    if (::poll(&waiting, 1,
               static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(deadline - now).count())) > 0) {
      return true;
    }
  }
  return false;
}

}  // namespace

std::expected<Line, Failure> Line::connect(const base::Address& address, Time deadline,
                                           std::chrono::milliseconds for_each) {
  const auto hosts = base::HostFinder().find(address.host, deadline);
  if (!hosts) {
    return nobody("the host name cannot be resolved");
  }
  for (const std::string& host : *hosts) {
    base::Descriptor socket(base::begin_to_connect(host, address.port));
    const Time until = std::min(deadline, std::chrono::steady_clock::now() + for_each);
    if (socket.number() >= 0 && wait_for(socket, POLLOUT, until) && base::is_connected(socket.number())) {
      return Line(std::move(socket), deadline);
    }
  }
  return nobody("nobody answers there");
}

std::expected<void, Failure> Line::secure(const Context& context, const std::string& host) {
  stream_ = std::make_unique<Stream>(context, socket_.number(), host);
  for (Handshake state = stream_->shake_hands(); state != Handshake::done; state = stream_->shake_hands()) {
    if (state == Handshake::failed) {
      return std::unexpected(*stream_->failure());
    }
    if (!wait_for(socket_, state == Handshake::wants_to_read ? POLLIN : POLLOUT, deadline_)) {
      return too_late();
    }
  }
  return {};
}

std::expected<std::string, Failure> Line::ask(std::string_view request) {
  constexpr std::size_t kMaxAnswerBytes = 1024UL * 1024;
  for (base::Moved sent; !request.empty() && !sent.has_ended; request.remove_prefix(sent.bytes)) {
    if (!wait_for(socket_, POLLOUT, deadline_)) {
      return too_late();
    }
    sent = stream_ ? stream_->write(std::span(&request, 1))
                   : base::moved(::send(socket_.number(), request.data(), request.size(), MSG_NOSIGNAL));
  }
  std::string answer;
  std::array<char, 4'096> buffer{};
  for (base::Moved got; !got.has_ended && answer.size() < kMaxAnswerBytes;
       answer.append(buffer.data(), got.bytes)) {
    const bool is_at_hand = stream_ && stream_->has_unread() && std::chrono::steady_clock::now() < deadline_;
    if (!is_at_hand && !wait_for(socket_, POLLIN, deadline_)) {
      return too_late();
    }
    got = stream_ ? stream_->read(buffer)
                  : base::moved(::recv(socket_.number(), buffer.data(), buffer.size(), 0));
  }
  return answer;
}

}  // namespace parley::tls
