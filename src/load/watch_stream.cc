#include "load/watch_stream.h"

#include <fmt/format.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/post.hpp>
#include <memory>
#include <utility>

namespace parley::load {
namespace {

namespace asio = boost::asio;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::size_t kEnvelopeHeader_bytes = 5;
constexpr std::uint8_t kEndOfStream = 0x02;
// The upper limit of the pause before a stream reconnects. The pause is random, so that the streams do not
// all reconnect at once.
constexpr milliseconds kMaxReconnectPause{300};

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

http_client::Request WatchStream::build_request() const {
  v1::WatchRequest watch;
  if (position_) {
    watch.set_after_position(*position_);
    watch.set_cluster_id(cluster_id_);
  }
  boost::system::error_code ignored;
  const auto server = socket_.remote_endpoint(ignored);
  return {.method = "POST",
          .path = "/parley.v1.MessageService/Watch",
          .host = fmt::format("{}:{}", server.address().to_string(), server.port()),
          .headers = {{"Content-Type", "application/connect+proto"},
                      {"Connect-Protocol-Version", "1"},
                      {"Authorization", "Bearer " + target_.token}},
          .body = envelope(watch.SerializeAsString())};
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
  envelopes_.clear();
  served_ = false;
  restart_silence_timer();
  asio::async_connect(socket_, target_.servers[server_], [this, generation](const auto& error, const auto&) {
    if (generation != generation_) {
      return;
    }
    if (error) {
      fail_over("connect: " + error.message());
      return;
    }
    socket_.non_blocking(true);
    const int socket = socket_.native_handle();
    exchange_.emplace(
        socket,
        target_.tls ? std::make_unique<tls::Stream>(*target_.tls, socket, target_.tls_names[server_].host)
                    : nullptr,
        build_request());
    advance();
  });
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

void WatchStream::advance() {
  exchange_->advance();
  if (const auto& failure = exchange_->failure()) {
    fail_over(*failure);
    return;
  }
  if (const auto status = exchange_->status(); status && *status != 200) {
    fail_over(fmt::format("status {}", *status));
    return;
  }
  envelopes_ += exchange_->take_body();
  if (!parse_envelopes()) {
    return;
  }
  if (exchange_->has_ended()) {
    fail_over("read: the response ended before the stream did");
    return;
  }
  if (exchange_->phase() == http_client::Exchange::Phase::receiving) {
    restart_silence_timer();
  }
  advance_when_ready();
}

void WatchStream::advance_when_ready() {
  const auto callback = [this, generation = generation_](const auto&...) {
    if (generation == generation_) {
      advance();
    }
  };
  if (exchange_->has_buffered_input()) {
    asio::post(socket_.get_executor(), callback);
  } else {
    socket_.async_wait(
        exchange_->wants_to_write() ? asio::socket_base::wait_write : asio::socket_base::wait_read, callback);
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
    observer_.on_served(!std::exchange(was_ever_served_, true));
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
