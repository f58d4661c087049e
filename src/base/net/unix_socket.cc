#include "base/net/unix_socket.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace parley::base {
namespace {

class ScopedFd {
 public:
  explicit ScopedFd(int file) : file_(file) {}
  ~ScopedFd() {
    if (file_ >= 0) {
      ::close(file_);
    }
  }
  ScopedFd(const ScopedFd&) = delete;
  ScopedFd& operator=(const ScopedFd&) = delete;
  [[nodiscard]] int get() const { return file_; }
  [[nodiscard]] int release() { return std::exchange(file_, -1); }

 private:
  int file_;
};

using SocketCall = int (*)(int, const sockaddr*, socklen_t);

// Calls bind() or connect() with the address of `folder`/`name`, and returns 0 or errno. A Unix socket
// address holds only 107 bytes, so for a longer path the folder is opened and addressed through
// /proc/self/fd.
int call_with_address(SocketCall call, int socket, const std::string& folder, const std::string& name) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::string path = folder + "/" + name;
  const ScopedFd opened(
      path.size() < sizeof(address.sun_path) ? -1 : ::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (path.size() >= sizeof(address.sun_path)) {
    if (opened.get() < 0) {
      return errno;
    }
    path = "/proc/self/fd/" + std::to_string(opened.get()) + "/" + name;
  }
  std::memcpy(address.sun_path, path.data(), path.size());
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): the socket API requires this cast
  return call(socket, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0 ? 0 : errno;
}

int new_socket() { return ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0); }

}  // namespace

std::expected<int, int> listen_on_unix_socket(const std::string& folder, const std::string& name) {
  constexpr mode_t kOwnerOnlyMode = 0600;
  constexpr int kBacklog = 16;
  const std::string path = folder + "/" + name;
  struct stat found{};
  if (::lstat(path.c_str(), &found) == 0) {
    if (!S_ISSOCK(found.st_mode)) {
      return std::unexpected(EEXIST);
    }
    ::unlink(path.c_str());
  }
  ScopedFd socket(new_socket());
  // bind() creates the socket file with the mode of the socket, so the mode is set first.
  if (socket.get() < 0 || ::fchmod(socket.get(), kOwnerOnlyMode) != 0) {
    return std::unexpected(errno);
  }
  if (const int error = call_with_address(&::bind, socket.get(), folder, name); error != 0) {
    return std::unexpected(error);
  }
  if (::listen(socket.get(), kBacklog) != 0) {
    return std::unexpected(errno);
  }
  return socket.release();
}

std::expected<int, int> connect_to_unix_socket(const std::string& folder, const std::string& name) {
  ScopedFd socket(new_socket());
  if (socket.get() < 0) {
    return std::unexpected(errno);
  }
  if (const int error = call_with_address(&::connect, socket.get(), folder, name); error != 0) {
    return std::unexpected(error);
  }
  return socket.release();
}

}  // namespace parley::base
