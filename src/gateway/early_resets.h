// EarlyResets: leaves out of what a client says over HTTP/2 each reset of a stream that it never began.
// gRPC's core sends one for a call that is cancelled before it has left, and RFC 9113 (6.4) has the whole
// connection end over it, with all that others do on it. The connection disables the filter for other
// clients. Private to gateway. Owned by: a connection. The gateway's thread alone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace parley::gateway {

class EarlyResets {
 public:
  // `take` gets the rest, in order; the beginning of a frame may wait for what comes next.
  void leave_out(std::string_view bytes, const std::function<void(std::string_view)>& take);
  // Passes all further frames through. `take` may call this.
  void disable() { is_enabled_ = false; }

 private:
  std::string held_;                 // less than is needed to tell
  std::size_t coming_bytes_ = 24;    // of the frame, or at first of the greeting, that was begun
  std::uint32_t newest_stream_ = 0;  // that the client has begun
  bool is_enabled_ = true;
};

}  // namespace parley::gateway
