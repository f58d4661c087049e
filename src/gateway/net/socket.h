// Socket reads and writes the bytes of one connection, in plaintext or over TLS. No method blocks. Used only
// on the network thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/net/io_result.h"
#include "gateway/net/event_loop.h"
#include "tls/stream.h"

namespace parley::gateway {

class Socket {
 public:
  // Takes ownership of `descriptor`, a non-blocking socket that is connected or connecting.
  Socket(EventLoop& loop, int descriptor);
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  // These switch the socket to TLS, as the server or as the client. The caller must complete
  // tls()->handshake() before it reads or writes.
  void accept_tls(const tls::Context& context);
  void connect_tls(const tls::Context& context);
  // Returns null for a plaintext connection.
  [[nodiscard]] tls::Stream* tls() const { return tls_.get(); }
  // Copies received bytes without consuming or decrypting them.
  [[nodiscard]] base::IoResult peek(std::span<char> into);

  [[nodiscard]] base::IoResult read(std::span<char> into);
  // Writes a prefix of the concatenated `pieces`. The next call must begin with the bytes that were not
  // written.
  [[nodiscard]] base::IoResult write(std::span<const std::string_view> pieces);

  // How many of the bytes that write() has accepted have reached the other end, and how many are still on
  // their way. `acknowledged_bytes` is the number of bytes that write() has accepted, minus `queued_bytes`.
  // Over TLS, write() counts plaintext bytes, but `queued_bytes` counts encrypted bytes, which include the
  // overhead of TLS. `acknowledged_bytes` is therefore too low while data is queued, and can even be
  // negative. SendProgress only checks whether the value has risen.
  struct Delivery {
    std::int64_t acknowledged_bytes = 0;
    std::int64_t queued_bytes = 0;  // Still in the kernel: unsent, or sent and not acknowledged.
  };
  [[nodiscard]] Delivery delivery() const;
  // Makes write() accept no more data while the kernel holds this many unsent bytes (TCP_NOTSENT_LOWAT).
  void limit_unsent_bytes(int size_bytes);

  // Each of these methods invokes `callback` once, when the socket is readable or writable, respectively.
  // close() cancels the wait.
  void when_readable(std::function<void()> callback);
  void when_writable(std::function<void()> callback);

  // Returns true if a non-blocking connect has succeeded.
  [[nodiscard]] bool is_connected() const;
  // Returns the numeric IP address of the other end, or "an unknown address".
  [[nodiscard]] std::string remote_host() const;
  // Shuts down the sending side. Reading remains possible. Returns false if the connection is already broken.
  [[nodiscard]] bool shutdown_send();
  void close();

 private:
  struct Descriptor;
  [[nodiscard]] base::IoResult write_plaintext(std::span<const std::string_view> pieces);

  std::shared_ptr<Descriptor> descriptor_;
  std::unique_ptr<tls::Stream> tls_;
  std::int64_t written_bytes_ = 0;
};

}  // namespace parley::gateway
