// IoResult is the result of one read or write on a non-blocking socket.
#pragma once

#include <sys/types.h>

#include <cerrno>
#include <cstddef>

namespace parley::base {

struct IoResult {
  std::size_t bytes = 0;   // Zero if the socket would block or the connection has ended.
  bool has_ended = false;  // The connection was closed or has failed.
};

// Converts the return value of recv() or send(). It reads errno, so call it directly after the system call.
[[nodiscard]] inline IoResult to_io_result(ssize_t size) {
  if (size > 0) {
    return {.bytes = static_cast<std::size_t>(size)};
  }
  return {.has_ended = size == 0 || (errno != EAGAIN && errno != EINTR)};
}

}  // namespace parley::base
