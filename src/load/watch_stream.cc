#include "load/watch_stream.h"

#include <fmt/format.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/post.hpp>
#include <utility>

namespace parley::load {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::size_t kEnvelopeHeader_bytes = 5;
constexpr std::uint8_t kEndOfStream = 0x02;
constexpr milliseconds kMaxReconnectPause{
    300};  // A random pause keeps streams from all reconnecting at once.

// Wraps a message in a Connect envelope: one byte of flags, the length in four big-endian bytes, the message.
std::string envelope(const std::string& message) {
  std::string bytes(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) {
    bytes += static_cast<char>((message.size() >> static_cast<unsigned>(shift)) & 0xffU);
  }
  return bytes + message;
}

std::size_t envelope_length(const std::string& header) {
  std::size_t length = 0;
  for (std::size_t i = 1; i < kEnvelopeHeader_bytes; ++i) {
    length = (length << 8U) | static_cast<unsigned char>(header[i]);
  }
  return length;
}

}  // namespace

WatchStream::WatchStream(asio::io_context& loop, StreamObserver& observer, StreamTarget target,
                         std::uint32_t seed)
    : observer_(observer),
      target_(std::move(target)),
      socket_(loop),
      timer_(loop),
      random_(seed),
      checker_(target_.account) {}

std::string WatchStream::build_request() const {
  v1::WatchRequest watch;
  if (position_) {
    watch.set_after_position(*position_);
    watch.set_cluster_id(cluster_id_);
  }
  const std::string body = envelope(watch.SerializeAsString());
  boost::system::error_code ignored;
  const auto server = socket_.remote_endpoint(ignored);
  return fmt::format(
      "POST /parley.v1.MessageService/Watch HTTP/1.1\r\nHost: {}:{}\r\nContent-Type: "
      "application/connect+proto\r\n"
      "Connect-Protocol-Version: 1\r\nAuthorization: Bearer {}\r\nContent-Length: {}\r\n\r\n{}",
      server.address().to_string(), server.port(), target_.token, body.size(), body);
}

void WatchStream::start(std::size_t server) {
  server_ = server;
  open_connection();
}

void WatchStream::stop() {
  stopped_ = true;
  ++generation_;
  boost::system::error_code ignored;
  socket_.close(ignored);
  timer_.cancel();
}

void WatchStream::open_connection() {
  const std::uint64_t generation = ++generation_;
  boost::system::error_code ignored;
  socket_.close(ignored);
  unparsed_.clear();
  envelopes_.clear();
  served_ = false;
  parser_.emplace();
  parser_->body_limit(boost::none);
  parser_->eager(true);
  restart_silence_timer();
  asio::async_connect(socket_, target_.servers[server_], [this, generation](const auto& error, const auto&) {
    if (generation != generation_) {
      return;
    }
    if (error) {
      fail_over("connect: " + error.message());
      return;
    }
    out_ = build_request();
    socket_.non_blocking(true);
    if (target_.tls) {
      tls_ = std::make_unique<tls::Stream>(*target_.tls, socket_.native_handle(),
                                           target_.tls_names[server_].host);
      handshake();
    } else {
      write();
    }
  });
}

void WatchStream::when_ready(asio::socket_base::wait_type ready, void (WatchStream::*step)()) {
  const auto callback = [this, step, generation = generation_](const auto&...) {
    if (generation == generation_) {
      (this->*step)();
    }
  };
  if (ready == asio::socket_base::wait_read && tls_ && tls_->has_unread()) {
    asio::post(socket_.get_executor(), callback);
  } else {
    socket_.async_wait(ready, callback);
  }
}

void WatchStream::handshake() {
  switch (tls_->handshake()) {
    case tls::Handshake::done:
      return write();
    case tls::Handshake::wants_to_read:
      return when_ready(asio::socket_base::wait_read, &WatchStream::handshake);
    case tls::Handshake::wants_to_write:
      return when_ready(asio::socket_base::wait_write, &WatchStream::handshake);
    case tls::Handshake::failed:
      return fail_over("connect: " + tls_->failure()->message);
  }
}

void WatchStream::write() {
  const std::array<std::string_view, 1> rest = {out_};
  const base::IoResult sent =
      tls_ ? tls_->write(rest)
           : base::to_io_result(::send(socket_.native_handle(), out_.data(), out_.size(), MSG_NOSIGNAL));
  out_.erase(0, sent.bytes);
  if (sent.has_ended) {
    fail_over("write: the connection was closed");
  } else if (out_.empty()) {
    read();
  } else {
    when_ready(asio::socket_base::wait_write, &WatchStream::write);
  }
}

void WatchStream::restart_silence_timer() {
  timer_.expires_after(target_.silence_limit);
  timer_.async_wait([this, generation = generation_](const boost::system::error_code& error) {
    // Check the expiry, because the timer may have been restarted after this handler was already queued.
    if (!error && generation == generation_ && timer_.expiry() <= steady_clock::now()) {
      fail_over(
          fmt::format("silent for {:.1f} s", std::chrono::duration<double>(target_.silence_limit).count()));
    }
  });
}

void WatchStream::read() {
  restart_silence_timer();
  when_ready(asio::socket_base::wait_read, &WatchStream::read_now);
}

void WatchStream::read_now() {
  const base::IoResult received =
      tls_ ? tls_->read(in_) : base::to_io_result(::recv(socket_.native_handle(), in_.data(), in_.size(), 0));
  if (received.has_ended) {
    fail_over("read: the connection was closed");
  } else {
    parse_received(received.bytes);
  }
}

void WatchStream::parse_received(std::size_t size_bytes) {
  unparsed_.append(in_.data(), size_bytes);
  while (!unparsed_.empty()) {
    boost::system::error_code error;
    const std::size_t parsed = parser_->put(asio::buffer(unparsed_), error);
    unparsed_.erase(0, parsed);
    if (error == http::error::need_more || (!error && parsed == 0)) {
      break;
    }
    if (error) {
      fail_over("invalid response: " + error.message());
      return;
    }
  }
  if (parser_->is_header_done() && parser_->get().result() != http::status::ok) {
    fail_over(fmt::format("status {}", parser_->get().result_int()));
    return;
  }
  envelopes_ += std::exchange(parser_->get().body(), {});
  if (parse_envelopes()) {
    read();
  }
}

bool WatchStream::parse_envelopes() {
  std::size_t at = 0;
  while (envelopes_.size() - at >= kEnvelopeHeader_bytes) {
    const std::string header = envelopes_.substr(at, kEnvelopeHeader_bytes);
    const std::size_t length = envelope_length(header);
    if (envelopes_.size() - at < kEnvelopeHeader_bytes + length) {
      break;
    }
    const std::string message = envelopes_.substr(at + kEnvelopeHeader_bytes, length);
    at += kEnvelopeHeader_bytes + length;
    if ((static_cast<std::uint8_t>(header[0]) & kEndOfStream) != 0) {
      fail_over("ended: " + message);
      return false;
    }
    v1::WatchResponse response;
    if (!response.ParseFromString(message)) {
      fail_over("cannot parse an event");
      return false;
    }
    handle_response(response);
  }
  envelopes_.erase(0, at);
  return true;
}

void WatchStream::handle_response(const v1::WatchResponse& response) {
  if (!served_) {
    served_ = true;
    observer_.on_served(lost_at_ ? std::optional(steady_clock::now() - *lost_at_) : std::nullopt);
  }
  if (response.has_heartbeat()) {
    cluster_id_ = response.heartbeat().as_of().cluster_id();
  } else if (response.has_resync()) {
    observer_.on_resync();
  } else if (response.has_message()) {
    const v1::Message& message = response.message();
    const auto verdict = checker_.check(response.position(), message.sender(), message.recipient());
    if (verdict == StreamChecker::Verdict::ok) {
      observer_.on_event(response.position());
    } else {
      observer_.on_unexpected_event(verdict);
    }
  }
  position_ = response.position();
}

void WatchStream::fail_over(const std::string& reason) {
  const std::uint64_t generation = ++generation_;
  boost::system::error_code ignored;
  socket_.close(ignored);
  if (served_) {
    lost_at_ = steady_clock::now();
  }
  observer_.on_lost(std::exchange(served_, false), reason);
  if (stopped_) {
    return;
  }
  if (target_.servers.size() > 1) {
    server_ = (server_ + 1 + random_() % (target_.servers.size() - 1)) % target_.servers.size();
  }
  timer_.expires_after(milliseconds(random_() % static_cast<unsigned>(kMaxReconnectPause.count())));
  timer_.async_wait([this, generation](const boost::system::error_code& error) {
    if (!error && generation == generation_) {
      open_connection();
    }
  });
}

}  // namespace parley::load
