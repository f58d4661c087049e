// Line: one short exchange with a server, in clear or over TLS, all of it within a deadline. For commands; a
// node never waits so. Owned by: whoever asks. One thread, which it blocks.
#pragma once

#include <chrono>
#include <expected>
#include <memory>
#include <string>
#include <string_view>

#include "base/address.h"
#include "base/descriptor.h"
#include "tls/stream.h"

namespace parley::tls {

class Line {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // To the first of the host's addresses that answers.
  [[nodiscard]] static std::expected<Line, Failure> connect(
      const base::Address& address, Time deadline,
      std::chrono::milliseconds for_each = std::chrono::seconds(3));
  // `host`: as Stream takes it.
  [[nodiscard]] std::expected<void, Failure> secure(const Context& context, const std::string& host);
  // Once it is secured.
  [[nodiscard]] const Stream& stream() const { return *stream_; }

  // All that the server says until it closes, up to 1 MiB.
  [[nodiscard]] std::expected<std::string, Failure> ask(std::string_view request);

 private:
  Line(base::Descriptor socket, Time deadline) : socket_(std::move(socket)), deadline_(deadline) {}

  base::Descriptor socket_;
  Time deadline_;
  std::unique_ptr<Stream> stream_;  // none: in clear
};

}  // namespace parley::tls
