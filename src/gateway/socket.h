// Socket: the bytes of one connection, in and out, in clear or over TLS. Nothing blocks. Private to gateway.
// Owned by: its connection. The loop's thread alone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/moved.h"
#include "gateway/loop.h"
#include "tls/stream.h"

namespace parley::gateway {

class Socket {
 public:
  // `descriptor`: connected and non-blocking; it is taken over.
  Socket(Loop& loop, int descriptor);
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  // All that follows goes over TLS, once tls()->shake_hands() is done.
  void accept_tls(const tls::Context& context);
  void dial_tls(const tls::Context& context);
  // None: in clear.
  [[nodiscard]] tls::Stream* tls() const { return tls_.get(); }
  // What has come, as it is on the wire; it stays there.
  [[nodiscard]] base::Moved peek(std::span<char> into);

  [[nodiscard]] base::Moved read(std::span<char> into);
  // Some of the first of them, in order. What is not taken is what the next call begins with.
  [[nodiscard]] base::Moved write(std::span<const std::string_view> pieces);

  // The state of the bytes that write() has accepted. TLS overhead is counted as queued, so the figures are
  // approximate. A rise in `acknowledged_bytes` still means that the other end received data.
  struct Delivery {
    std::int64_t acknowledged_bytes = 0;
    std::int64_t queued_bytes = 0;  // in the kernel: unsent, or sent and not acknowledged
  };
  [[nodiscard]] Delivery delivery() const;
  // Makes write() accept no more data while the kernel holds this many unsent bytes (TCP_NOTSENT_LOWAT).
  void limit_unsent_bytes(int size_bytes);

  // Calls once, when there is something to read, or room to write; never after close().
  void when_readable(std::function<void()> then);
  void when_writable(std::function<void()> then);

  // Of one that was on its way: it has arrived.
  [[nodiscard]] bool is_connected() const;
  // The other end's address, for the log.
  [[nodiscard]] std::string other_host() const;
  // Nothing more is written; what the other end says can still be read. False: it has gone.
  [[nodiscard]] bool end_sending();
  void close();

 private:
  struct Descriptor;
  [[nodiscard]] base::Moved write_plaintext(std::span<const std::string_view> pieces);

  std::shared_ptr<Descriptor> descriptor_;
  std::unique_ptr<tls::Stream> tls_;
  std::int64_t written_bytes_ = 0;
};

}  // namespace parley::gateway
