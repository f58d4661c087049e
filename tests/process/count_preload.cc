// A library that is loaded in front of one node's others, and counts what it asks of them (cost_page.h).
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "tests/process/cost_page.h"

namespace {

using parley::testing::CostPage;

template <class Function>
Function* next(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

CostPage* map_page() {
  static CostPage nowhere{};  // of a program that was started without one
  const char* const path = std::getenv(parley::testing::kCostPageVariable);
  const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  void* const memory =
      file < 0 ? MAP_FAILED : ::mmap(nullptr, sizeof(CostPage), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  return memory == MAP_FAILED ? &nowhere : static_cast<CostPage*>(memory);
}

// The index of searches works only where sends come slowly: a busy machine would add it to their cost.
bool& is_left_out() {
  [[gnu::tls_model("initial-exec")]] thread_local bool of_this_thread = false;
  return of_this_thread;
}

CostPage& page() {
  static CostPage* const mapped = map_page();
  static CostPage aside{};
  return is_left_out() ? aside : *mapped;
}

// A node writes whole frames, as long as the other end takes them (docs/architecture.md).
void count_frames_for_nodes(int socket, const iovec& written) {
  constexpr std::size_t kHeadBytes = 5;
  static std::array<bool, 1024> is_for_node{};
  std::string_view bytes(static_cast<const char*>(written.iov_base), written.iov_len);
  bool& counts = is_for_node.at(static_cast<std::size_t>(socket));
  counts = counts || bytes.starts_with("PARLEY NODE");
  while (counts && bytes.size() >= kHeadBytes) {
    std::uint32_t size_bytes = 0;
    bytes.copy(reinterpret_cast<char*>(&size_bytes), sizeof size_bytes);
    if (kHeadBytes + size_bytes > bytes.size()) {
      return;  // the greeting, or the number is another socket's by now
    }
    ++page().frames;
    bytes.remove_prefix(kHeadBytes + size_bytes);
  }
}

}  // namespace

// The allocator has one of its own, which does not pass through malloc.
// NOLINTNEXTLINE(misc-new-delete-overloads,cert-dcl54-cpp)
void* operator new(std::size_t size) {
  static auto* const real = next<void*(std::size_t)>("_Znwm");
  ++page().allocations;
  return real(size);
}

// NOLINTBEGIN(cert-dcl37-c,cert-dcl51-cpp,bugprone-reserved-identifier): its names
extern "C" {

void* malloc(std::size_t size) {
  static auto* const real = next<void*(std::size_t)>("malloc");
  ++page().allocations;
  return real(size);
}

int pthread_setname_np(pthread_t thread, const char* name) noexcept {
  static auto* const real = next<int(pthread_t, const char*)>("pthread_setname_np");
  is_left_out() = std::string_view(name) == "search";
  return real(thread, name);
}

ssize_t nghttp2_session_mem_send(void* session, const std::uint8_t** frame) {
  static auto* const real = next<ssize_t(void*, const std::uint8_t**)>("nghttp2_session_mem_send");
  const ssize_t size = real(session, frame);
  page().frames += size > 0 ? 1 : 0;
  return size;
}

ssize_t sendmsg(int socket, const msghdr* message, int flags) {
  static auto* const real = next<ssize_t(int, const msghdr*, int)>("sendmsg");
  count_frames_for_nodes(socket, *message->msg_iov);
  ++page().socket_calls;
  return real(socket, message, flags);
}
ssize_t send(int socket, const void* bytes, std::size_t size, int flags) {
  static auto* const real = next<ssize_t(int, const void*, std::size_t, int)>("send");
  ++page().socket_calls;
  return real(socket, bytes, size, flags);
}
ssize_t recvmsg(int socket, msghdr* message, int flags) {
  static auto* const real = next<ssize_t(int, msghdr*, int)>("recvmsg");
  ++page().socket_calls;
  return real(socket, message, flags);
}
ssize_t recv(int socket, void* bytes, std::size_t size, int flags) {
  static auto* const real = next<ssize_t(int, void*, std::size_t, int)>("recv");
  ++page().socket_calls;
  return real(socket, bytes, size, flags);
}
int epoll_wait(int poll, epoll_event* events, int most, int timeout_ms) {
  static auto* const real = next<int(int, epoll_event*, int, int)>("epoll_wait");
  ++page().socket_calls;
  return real(poll, events, most, timeout_ms);
}

ssize_t pwrite64(int file, const void* bytes, std::size_t size, off_t offset) {
  static auto* const real = next<ssize_t(int, const void*, std::size_t, off_t)>("pwrite64");
  ++page().file_calls;
  return real(file, bytes, size, offset);
}
ssize_t pwrite(int file, const void* bytes, std::size_t size, off_t offset) {
  return pwrite64(file, bytes, size, offset);
}
ssize_t pread64(int file, void* bytes, std::size_t size, off_t offset) {
  static auto* const real = next<ssize_t(int, void*, std::size_t, off_t)>("pread64");
  ++page().file_calls;
  return real(file, bytes, size, offset);
}
ssize_t pread(int file, void* bytes, std::size_t size, off_t offset) {
  return pread64(file, bytes, size, offset);
}
int fdatasync(int file) {
  static auto* const real = next<int(int)>("fdatasync");
  ++page().file_calls;
  return real(file);
}
}
// NOLINTEND(cert-dcl37-c,cert-dcl51-cpp,bugprone-reserved-identifier)
