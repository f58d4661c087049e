// Moved: what came of reading or writing a socket that does not block. Owned by: nobody, a value. Any thread.
#pragma once

#include <sys/types.h>

#include <cerrno>
#include <cstddef>

namespace parley::base {

struct Moved {
  std::size_t bytes = 0;  // 0: nothing can be moved now
  bool has_ended = false;
};

// Of what recv() or send() has just returned.
[[nodiscard]] inline Moved moved(ssize_t size) {
  if (size > 0) {
    return {.bytes = static_cast<std::size_t>(size)};
  }
  return {.has_ended = size == 0 || (errno != EAGAIN && errno != EINTR)};
}

}  // namespace parley::base
