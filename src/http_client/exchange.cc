#include "http_client/exchange.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <boost/asio/buffer.hpp>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/basic_dynamic_body.hpp>
#include <boost/beast/http/parser.hpp>

#include <array>
#include <string_view>

#include "base/net/io_result.h"

namespace parley::http_client {
namespace {

namespace beast = boost::beast;

constexpr std::uint32_t kMaxHeaders_bytes = 16'384;

std::string format_request(const Request& request) {
  std::string text =
      fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n", request.method, request.path, request.host);
  for (const auto& [name, value] : request.headers) {
    text += fmt::format("{}: {}\r\n", name, value);
  }
  if (!request.body.empty()) {
    text += fmt::format("Content-Length: {}\r\n", request.body.size());
  }
  return text + "\r\n" + request.body;
}

}  // namespace

struct Exchange::ResponseParser {
  // This body grows as bytes arrive. A string_body would allocate whatever Content-Length a server claims.
  beast::http::response_parser<beast::http::basic_dynamic_body<beast::flat_buffer>> parser;
};

Exchange::Exchange(int socket, std::unique_ptr<tls::Stream> tls, const Request& request)
    : socket_(socket),
      tls_(std::move(tls)),
      response_(std::make_unique<ResponseParser>()),
      phase_(tls_ ? Phase::handshaking : Phase::sending),
      unsent_(format_request(request)) {
  response_->parser.header_limit(kMaxHeaders_bytes);
  response_->parser.body_limit(boost::none);
  response_->parser.eager(true);
}

Exchange::~Exchange() = default;

void Exchange::advance() {
  if (has_ended()) {
    return;
  }
  if (phase_ == Phase::handshaking) {
    continue_handshake();
  } else if (phase_ == Phase::sending) {
    send_request();
  } else {
    receive_response();
  }
}

bool Exchange::has_buffered_input() const { return !wants_to_write_ && tls_ && tls_->has_unread(); }

std::optional<unsigned> Exchange::status() const {
  const auto& parser = response_->parser;
  return parser.is_header_done() ? std::optional(parser.get().result_int()) : std::nullopt;
}

std::string Exchange::take_body() {
  beast::flat_buffer& body = response_->parser.get().body();
  std::string bytes = beast::buffers_to_string(body.data());
  body.clear();
  return bytes;
}

void Exchange::continue_handshake() {
  const tls::Handshake state = tls_->handshake();
  wants_to_write_ = state != tls::Handshake::wants_to_read;
  if (state == tls::Handshake::failed) {
    failure_ = "connect: " + tls_->failure()->message;
  } else if (state == tls::Handshake::done) {
    phase_ = Phase::sending;
    send_request();
  }
}

void Exchange::send_request() {
  const std::array<std::string_view, 1> pieces = {unsent_};
  const base::IoResult sent =
      tls_ ? tls_->write(pieces)
           : base::to_io_result(::send(socket_, unsent_.data(), unsent_.size(), MSG_NOSIGNAL));
  unsent_.erase(0, sent.bytes);
  if (sent.has_ended) {
    failure_ = "write: the connection was closed";
  } else if (unsent_.empty()) {
    phase_ = Phase::receiving;
    wants_to_write_ = false;
  }
}

void Exchange::receive_response() {
  std::array<char, 4'096> buffer{};
  const base::IoResult received =
      tls_ ? tls_->read(buffer) : base::to_io_result(::recv(socket_, buffer.data(), buffer.size(), 0));
  if (received.has_ended) {
    failure_ = "read: the connection was closed";
    return;
  }
  unparsed_.append(buffer.data(), received.bytes);
  while (!unparsed_.empty() && !has_ended()) {
    beast::error_code error;
    const std::size_t parsed = response_->parser.put(boost::asio::buffer(unparsed_), error);
    unparsed_.erase(0, parsed);
    if (error == beast::http::error::need_more || (!error && parsed == 0)) {
      return;
    }
    if (error) {
      failure_ = "invalid response: " + error.message();
    } else if (response_->parser.is_done()) {
      phase_ = Phase::complete;
    }
  }
}

}  // namespace parley::http_client
