// Exchange sends one HTTP/1.1 request and receives the response, on a non-blocking socket. It never blocks.
// The caller owns the socket, and calls advance() whenever the socket is ready. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tls/stream.h"

namespace parley::http_client {

struct Request {
  std::string method = "GET";
  std::string path;
  std::string host;  // The value of the Host header.
  // Further headers, as names and values. Content-Length is added automatically if there is a body.
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
};

class Exchange {
 public:
  enum class Phase : std::uint8_t { handshaking, sending, receiving, complete };

  // `tls` is the client end of a TLS stream on `socket`, before its handshake, or null for plaintext.
  Exchange(int socket, std::unique_ptr<tls::Stream> tls, const Request& request);
  ~Exchange();
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  // Continues the handshake, sends more of the request, or receives one more piece of the response. Does
  // nothing once the exchange has ended.
  void advance();

  // Returns whether the next advance() needs a writable socket. Otherwise it needs a readable one.
  [[nodiscard]] bool wants_to_write() const { return wants_to_write_; }
  // Returns true if TLS holds input that poll() cannot see. The caller must then advance without waiting.
  [[nodiscard]] bool has_buffered_input() const;

  // After a failure, returns the phase in which the exchange failed.
  [[nodiscard]] Phase phase() const { return phase_; }
  // Describes the failure, if there was one. If the connection closes before the exchange has ended, that
  // counts as a failure. This holds even for a response with neither a length nor chunks, although such a
  // response can end in no other way. status() and take_body() remain usable after a failure.
  [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
  [[nodiscard]] bool has_ended() const { return phase_ == Phase::complete || failure_.has_value(); }

  // Returns the HTTP status, or nullopt until all headers have arrived.
  [[nodiscard]] std::optional<unsigned> status() const;
  // Returns the part of the body that has arrived since the last call, without any chunk framing. The body's
  // size is not limited, so the caller decides when to stop.
  [[nodiscard]] std::string take_body();

 private:
  struct ResponseParser;

  void continue_handshake();
  void send_request();
  void receive_response();

  const int socket_;
  const std::unique_ptr<tls::Stream> tls_;
  const std::unique_ptr<ResponseParser> response_;
  Phase phase_;
  bool wants_to_write_ = true;
  std::string unsent_;
  std::string unparsed_;
  std::optional<std::string> failure_;
};

}  // namespace parley::http_client
