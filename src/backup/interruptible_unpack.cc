#include "backup/interruptible_unpack.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/os/atomic_file.h"

namespace parley::backup {

std::expected<Contents, std::string> unpack_file_until_stopped(const std::string& path, Unpacker::Sink sink,
                                                               const std::stop_token& stop) {
  constexpr std::size_t kReadBytes = 256UL * 1024;
  constexpr int kStopCheckInterval_ms = 100;
  // Without O_NONBLOCK, opening a FIFO would block until another process opens it for writing.
  const base::FileDescriptor file(path == "-" ? ::dup(STDIN_FILENO)
                                              : ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (file.fd() < 0) {
    return base::file_error("read", path);
  }
  Unpacker unpacker(std::move(sink));
  std::string buffer(kReadBytes, '\0');
  while (!stop.stop_requested()) {
    pollfd readable{.fd = file.fd(), .events = POLLIN, .revents = 0};
    const int ready = ::poll(&readable, 1, kStopCheckInterval_ms);
    if (ready == 0) {
      continue;
    }
    const ssize_t got = ready > 0 ? ::read(file.fd(), buffer.data(), buffer.size()) : -1;
    if (got == 0) {
      const auto contents = unpacker.finish();
      return contents ? contents : std::unexpected(path + ": " + contents.error());
    }
    if (got > 0) {
      if (const Status fed = unpacker.feed({buffer.data(), static_cast<std::size_t>(got)}); !fed) {
        return std::unexpected(path + ": " + fed.error());
      }
    } else if (errno != EINTR && errno != EAGAIN) {
      return base::file_error("read", path);
    }
  }
  return std::unexpected("interrupted");
}

std::expected<Contents, std::string> unpack_file(const std::string& path, Unpacker::Sink sink) {
  return unpack_file_until_stopped(path, std::move(sink), {});
}

}  // namespace parley::backup
