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

constexpr std::size_t kEnvelopeHead_bytes = 5;
constexpr std::uint8_t kEndOfStream = 0x02;
constexpr milliseconds kMostPause{300};  // A random pause keeps streams from all reconnecting at once.

// Wraps a message in a Connect envelope: one byte of flags, the length in four big-endian bytes, the message.
std::string envelope(const std::string& message) {
  std::string bytes(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) {
    bytes += static_cast<char>((message.size() >> static_cast<unsigned>(shift)) & 0xffU);
  }
  return bytes + message;
}

std::size_t length_of(const std::string& head) {
  std::size_t length = 0;
  for (std::size_t i = 1; i < kEnvelopeHead_bytes; ++i) {
    length = (length << 8U) | static_cast<unsigned char>(head[i]);
  }
  return length;
}

}  // namespace

WatchStream::WatchStream(asio::io_context& loop, StreamOwner& owner, StreamTarget target, std::uint32_t seed)
    : owner_(owner),
      target_(std::move(target)),
      socket_(loop),
      timer_(loop),
      random_(seed),
      check_(target_.account) {}

std::string WatchStream::request() const {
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
  ask();
}

void WatchStream::stop() {
  stopped_ = true;
  ++life_;
  boost::system::error_code ignored;
  socket_.close(ignored);
  timer_.cancel();
}

void WatchStream::ask() {
  const std::uint64_t life = ++life_;
  boost::system::error_code ignored;
  socket_.close(ignored);
  unparsed_.clear();
  envelopes_.clear();
  served_ = false;
  parser_.emplace();
  parser_->body_limit(boost::none);
  parser_->eager(true);
  limit_silence();
  asio::async_connect(socket_, target_.servers[server_], [this, life](const auto& error, const auto&) {
    if (life != life_) {
      return;
    }
    if (error) {
      lose("connect: " + error.message());
      return;
    }
    out_ = request();
    socket_.non_blocking(true);
    if (target_.tls) {
      tls_ =
          std::make_unique<tls::Stream>(*target_.tls, socket_.native_handle(), target_.names[server_].host);
      shake_hands();
    } else {
      write();
    }
  });
}

void WatchStream::when(asio::socket_base::wait_type ready, void (WatchStream::*step)()) {
  const auto then = [this, step, life = life_](const auto&...) {
    if (life == life_) {
      (this->*step)();
    }
  };
  if (ready == asio::socket_base::wait_read && tls_ && tls_->has_unread()) {
    asio::post(socket_.get_executor(), then);
  } else {
    socket_.async_wait(ready, then);
  }
}

void WatchStream::shake_hands() {
  switch (tls_->shake_hands()) {
    case tls::Handshake::done:
      return write();
    case tls::Handshake::wants_to_read:
      return when(asio::socket_base::wait_read, &WatchStream::shake_hands);
    case tls::Handshake::wants_to_write:
      return when(asio::socket_base::wait_write, &WatchStream::shake_hands);
    case tls::Handshake::failed:
      return lose("connect: " + tls_->failure()->why);
  }
}

void WatchStream::write() {
  const std::array<std::string_view, 1> rest = {out_};
  const base::Moved sent =
      tls_ ? tls_->write(rest)
           : base::moved(::send(socket_.native_handle(), out_.data(), out_.size(), MSG_NOSIGNAL));
  out_.erase(0, sent.bytes);
  if (sent.has_ended) {
    lose("write: the connection has ended");
  } else if (out_.empty()) {
    read();
  } else {
    when(asio::socket_base::wait_write, &WatchStream::write);
  }
}

void WatchStream::limit_silence() {
  timer_.expires_after(target_.most_silence);
  timer_.async_wait([this, life = life_](const boost::system::error_code& error) {
    // Check the expiry, because the timer may have been restarted after this handler was already queued.
    if (!error && life == life_ && timer_.expiry() <= steady_clock::now()) {
      lose(fmt::format("silent for {:.1f} s", std::chrono::duration<double>(target_.most_silence).count()));
    }
  });
}

void WatchStream::read() {
  limit_silence();
  when(asio::socket_base::wait_read, &WatchStream::read_now);
}

void WatchStream::read_now() {
  const base::Moved got =
      tls_ ? tls_->read(in_) : base::moved(::recv(socket_.native_handle(), in_.data(), in_.size(), 0));
  if (got.has_ended) {
    lose("read: the connection has ended");
  } else {
    take(got.bytes);
  }
}

void WatchStream::take(std::size_t size_bytes) {
  unparsed_.append(in_.data(), size_bytes);
  while (!unparsed_.empty()) {
    boost::system::error_code error;
    const std::size_t parsed = parser_->put(asio::buffer(unparsed_), error);
    unparsed_.erase(0, parsed);
    if (error == http::error::need_more || (!error && parsed == 0)) {
      break;
    }
    if (error) {
      lose("answer: " + error.message());
      return;
    }
  }
  if (parser_->is_header_done() && parser_->get().result() != http::status::ok) {
    lose(fmt::format("status {}", parser_->get().result_int()));
    return;
  }
  envelopes_ += std::exchange(parser_->get().body(), {});
  if (take_envelopes()) {
    read();
  }
}

bool WatchStream::take_envelopes() {
  std::size_t at = 0;
  while (envelopes_.size() - at >= kEnvelopeHead_bytes) {
    const std::string head = envelopes_.substr(at, kEnvelopeHead_bytes);
    const std::size_t length = length_of(head);
    if (envelopes_.size() - at < kEnvelopeHead_bytes + length) {
      break;
    }
    const std::string message = envelopes_.substr(at + kEnvelopeHead_bytes, length);
    at += kEnvelopeHead_bytes + length;
    if ((static_cast<std::uint8_t>(head[0]) & kEndOfStream) != 0) {
      lose("ended: " + message);
      return false;
    }
    v1::WatchResponse response;
    if (!response.ParseFromString(message)) {
      lose("an event that does not parse");
      return false;
    }
    take_response(response);
  }
  envelopes_.erase(0, at);
  return true;
}

void WatchStream::take_response(const v1::WatchResponse& response) {
  if (!served_) {
    served_ = true;
    owner_.on_served(lost_at_ ? std::optional(steady_clock::now() - *lost_at_) : std::nullopt);
  }
  if (response.has_heartbeat()) {
    cluster_id_ = response.heartbeat().as_of().cluster_id();
  } else if (response.has_resync()) {
    owner_.on_resync();
  } else if (response.has_message()) {
    const v1::Message& message = response.message();
    const auto verdict = check_.judge(response.position(), message.sender(), message.recipient());
    if (verdict == StreamCheck::Verdict::good) {
      owner_.on_event(response.position());
    } else {
      owner_.on_wrong(verdict);
    }
  }
  position_ = response.position();
}

void WatchStream::lose(const std::string& why) {
  const std::uint64_t life = ++life_;
  boost::system::error_code ignored;
  socket_.close(ignored);
  if (served_) {
    lost_at_ = steady_clock::now();
  }
  owner_.on_lost(std::exchange(served_, false), why);
  if (stopped_) {
    return;
  }
  if (target_.servers.size() > 1) {
    server_ = (server_ + 1 + random_() % (target_.servers.size() - 1)) % target_.servers.size();
  }
  timer_.expires_after(milliseconds(random_() % static_cast<unsigned>(kMostPause.count())));
  timer_.async_wait([this, life](const boost::system::error_code& error) {
    if (!error && life == life_) {
      ask();
    }
  });
}

}  // namespace parley::load
