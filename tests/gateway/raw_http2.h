// RawHttp2 is a minimal HTTP/2 client for tests that control when each frame is sent and read. It never
// acknowledges a frame and never reopens a flow-control window. It does not decode response headers.
#pragma once

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "tests/gateway/http_connection.h"

namespace parley::test {

class RawHttp2 {
 public:
  enum class Type : std::uint8_t {
    data = 0,
    headers = 1,
    reset = 3,
    settings = 4,
    goaway = 7,
    window_update = 8
  };
  struct Frame {
    Type type = Type::data;
    std::uint32_t stream = 0;
    std::string payload;
    std::uint8_t flags = 0;
  };
  static constexpr std::uint8_t kEndStream = 1;
  static constexpr std::uint8_t kEndHeaders = 4;

  // Sends the preface, and opens windows of 15 MiB.
  explicit RawHttp2(std::uint16_t port, int receive_buffer_bytes = 0)
      : connection_("127.0.0.1", port, receive_buffer_bytes) {
    constexpr std::size_t kInitialWindowSize = 4;
    constexpr std::size_t kWindowBytes = 15UL * 1024 * 1024;
    connection_.send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    send({Type::settings, 0, encode(kInitialWindowSize, 2) + encode(kWindowBytes, 4)});
    send({Type::window_update, 0, encode(kWindowBytes, 4)});
  }

  void send(const Frame& frame) const {
    connection_.send(encode(frame.payload.size(), 3) + encode(static_cast<std::size_t>(frame.type), 1) +
                     encode(frame.flags, 1) + encode(frame.stream, 4) + frame.payload);
  }

  // Sends a POST if there is a body, and otherwise a GET. The path and each header name and value must be
  // shorter than 127 bytes.
  void request(std::uint32_t stream, const std::string& path, const Headers& headers,
               const std::string& body = {}) const {
    Headers all = {{":method", body.empty() ? "GET" : "POST"},
                   {":scheme", "http"},
                   {":authority", "localhost"},
                   {":path", path}};
    all.insert(all.end(), headers.begin(), headers.end());
    std::string block;
    for (const auto& [name, value] : all) {  // as HPACK literals without indexing
      block += encode(0, 1) + encode(name.size(), 1) + name + encode(value.size(), 1) + value;
    }
    send({Type::headers, stream, block,
          static_cast<std::uint8_t>(kEndHeaders | (body.empty() ? kEndStream : 0))});
    if (!body.empty()) {
      send({Type::data, stream, body, kEndStream});
    }
  }

  // Returns nullopt if the connection has ended, or after a minute of silence.
  [[nodiscard]] std::optional<Frame> receive() const {
    std::string head(9, '\0');
    if (!read_exactly(head)) {
      return std::nullopt;
    }
    Frame frame{static_cast<Type>(head[3]), decode(head.substr(5)),
                std::string(decode(head.substr(0, 3)), '\0'), static_cast<std::uint8_t>(head[4])};
    return read_exactly(frame.payload) ? std::optional(frame) : std::nullopt;
  }

 private:
  static std::string encode(std::size_t number, std::size_t size_bytes) {
    std::string bytes;
    while (size_bytes-- > 0) {
      bytes += static_cast<char>(number >> (8 * size_bytes));
    }
    return bytes;
  }
  static std::uint32_t decode(std::string_view bytes) {
    std::uint32_t number = 0;
    for (const char byte : bytes) {
      number = (number << 8U) | static_cast<unsigned char>(byte);
    }
    return number;
  }
  [[nodiscard]] bool read_exactly(std::string& bytes) const {
    return bytes.empty() || recv(connection_.descriptor(), bytes.data(), bytes.size(), MSG_WAITALL) ==
                                static_cast<ssize_t>(bytes.size());
  }

  HttpConnection connection_;
};

}  // namespace parley::test
