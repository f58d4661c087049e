// An LD_PRELOAD library that counts a node's allocations, socket and file calls, and sent frames. The counts
// go to the shared memory that cost_counters.h describes.
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdarg>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "tests/process/support/cost_counters.h"

namespace {

using parley::testing::CostCounters;

// Returns the original function that this library overrides under `name`.
template <class Function>
Function* next_symbol(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

CostCounters* map_counters() {
  static CostCounters unshared{};  // Used if the program was started without a file for the counters.
  const char* const path = std::getenv(parley::testing::kCostCountersVariable);
  // Use openat(), because this library's override of open() needs the counters that are being mapped here.
  const int file = path == nullptr ? -1 : ::openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC);
  void* const memory =
      file < 0 ? MAP_FAILED
               : ::mmap(nullptr, sizeof(CostCounters), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  return memory == MAP_FAILED ? &unshared : static_cast<CostCounters*>(memory);
}

// Whether the calling thread's costs are ignored, which is true for the search thread. That thread indexes
// messages only while sends arrive slowly. On a busy machine the test sends more slowly, so counting the
// thread would make the cost of a send depend on the machine's load.
bool& is_thread_ignored() {
  [[gnu::tls_model("initial-exec")]] thread_local bool is_ignored = false;
  return is_ignored;
}

CostCounters& counters() {
  static CostCounters* const mapped = map_counters();
  static CostCounters ignored{};
  return is_thread_ignored() ? ignored : *mapped;
}

// Counts the peer frames in one write (see docs/architecture.md for their format). A socket is recognized as
// a peer connection by the text "PARLEY NODE" with which it opens. The frames are counted correctly only if
// no frame is split across two writes. A node writes whole frames as long as the peer keeps reading.
void count_peer_frames(int socket, const iovec& written) {
  constexpr std::size_t kHeaderBytes = 5;
  static std::array<bool, 1024> is_peer_socket{};
  std::string_view bytes(static_cast<const char*>(written.iov_base), written.iov_len);
  bool& is_peer = is_peer_socket.at(static_cast<std::size_t>(socket));
  is_peer = is_peer || bytes.starts_with("PARLEY NODE");
  while (is_peer && bytes.size() >= kHeaderBytes) {
    std::uint32_t size_bytes = 0;
    bytes.copy(reinterpret_cast<char*>(&size_bytes), sizeof size_bytes);
    if (kHeaderBytes + size_bytes > bytes.size()) {
      // These bytes are not a frame. Either they are the "PARLEY NODE" text that opens a peer connection, or
      // the descriptor has been reused for another kind of connection.
      return;
    }
    ++counters().frames;
    bytes.remove_prefix(kHeaderBytes + size_bytes);
  }
}

// Implements open() and open64(), which are the same function on 64-bit systems.
int counted_open(const char* path, int flags, std::va_list arguments) {
  const bool has_mode = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
  ++counters().metadata_calls;
  return ::openat(AT_FDCWD, path, flags, has_mode ? va_arg(arguments, mode_t) : 0);
}

}  // namespace

// tcmalloc defines its own operator new, which does not call malloc(), so it is counted separately.
// NOLINTNEXTLINE(misc-new-delete-overloads): the original operator delete frees this memory
void* operator new(std::size_t size) {
  static auto* const real = next_symbol<void*(std::size_t)>("_Znwm");
  ++counters().allocations;
  return real(size);
}

extern "C" {

void* malloc(std::size_t size) {
  static auto* const real = next_symbol<void*(std::size_t)>("malloc");
  ++counters().allocations;
  return real(size);
}

int pthread_setname_np(pthread_t thread, const char* name) noexcept {
  static auto* const real = next_symbol<int(pthread_t, const char*)>("pthread_setname_np");
  is_thread_ignored() = std::string_view(name) == "search";
  return real(thread, name);
}

ssize_t nghttp2_session_mem_send(void* session, const std::uint8_t** frame) {
  static auto* const real = next_symbol<ssize_t(void*, const std::uint8_t**)>("nghttp2_session_mem_send");
  const ssize_t size = real(session, frame);
  counters().frames += size > 0 ? 1 : 0;
  return size;
}

ssize_t sendmsg(int socket, const msghdr* message, int flags) {
  static auto* const real = next_symbol<ssize_t(int, const msghdr*, int)>("sendmsg");
  count_peer_frames(socket, *message->msg_iov);
  ++counters().socket_calls;
  ++counters().socket_writes;
  return real(socket, message, flags);
}
ssize_t send(int socket, const void* bytes, std::size_t size, int flags) {
  static auto* const real = next_symbol<ssize_t(int, const void*, std::size_t, int)>("send");
  ++counters().socket_calls;
  ++counters().socket_writes;
  return real(socket, bytes, size, flags);
}
ssize_t recvmsg(int socket, msghdr* message, int flags) {
  static auto* const real = next_symbol<ssize_t(int, msghdr*, int)>("recvmsg");
  ++counters().socket_calls;
  return real(socket, message, flags);
}
ssize_t recv(int socket, void* bytes, std::size_t size, int flags) {
  static auto* const real = next_symbol<ssize_t(int, void*, std::size_t, int)>("recv");
  ++counters().socket_calls;
  return real(socket, bytes, size, flags);
}
int epoll_wait(int poll, epoll_event* events, int max_events, int timeout_ms) {
  static auto* const real = next_symbol<int(int, epoll_event*, int, int)>("epoll_wait");
  ++counters().socket_calls;
  return real(poll, events, max_events, timeout_ms);
}

ssize_t pwrite64(int file, const void* bytes, std::size_t size, off_t offset) {
  static auto* const real = next_symbol<ssize_t(int, const void*, std::size_t, off_t)>("pwrite64");
  ++counters().file_calls;
  return real(file, bytes, size, offset);
}
ssize_t pwrite(int file, const void* bytes, std::size_t size, off_t offset) {
  return pwrite64(file, bytes, size, offset);
}
ssize_t pread64(int file, void* bytes, std::size_t size, off_t offset) {
  static auto* const real = next_symbol<ssize_t(int, void*, std::size_t, off_t)>("pread64");
  ++counters().file_calls;
  return real(file, bytes, size, offset);
}
ssize_t pread(int file, void* bytes, std::size_t size, off_t offset) {
  return pread64(file, bytes, size, offset);
}
int sync_file_range(int file, off64_t offset, off64_t size, unsigned flags) {
  static auto* const real = next_symbol<int(int, off64_t, off64_t, unsigned)>("sync_file_range");
  ++counters().write_backs;
  return real(file, offset, size, flags);
}
int fdatasync(int file) {
  static auto* const real = next_symbol<int(int)>("fdatasync");
  ++counters().file_calls;
  return real(file);
}
int fsync(int file) {
  static auto* const real = next_symbol<int(int)>("fsync");
  ++counters().folder_syncs;
  return real(file);
}
int syncfs(int file) noexcept {
  static auto* const real = next_symbol<int(int)>("syncfs");
  ++counters().folder_syncs;
  return real(file);
}

int open(const char* path, int flags, ...) {
  std::va_list arguments;
  va_start(arguments, flags);
  const int file = counted_open(path, flags, arguments);
  va_end(arguments);
  return file;
}
int open64(const char* path, int flags, ...) {
  std::va_list arguments;
  va_start(arguments, flags);
  const int file = counted_open(path, flags, arguments);
  va_end(arguments);
  return file;
}
// SQLite takes and releases its file locks with this function.
int fcntl64(int file, int command, ...) {
  static auto* const real = next_symbol<int(int, int, ...)>("fcntl64");
  std::va_list arguments;
  va_start(arguments, command);
  // The third argument is an int, a pointer or absent, depending on `command`. Reading it as a pointer
  // forwards it correctly in every case, and glibc's own fcntl() does the same.
  void* const argument = va_arg(arguments, void*);
  va_end(arguments);
  ++counters().metadata_calls;
  return real(file, command, argument);
}
int rename(const char* from, const char* to) noexcept {
  static auto* const real = next_symbol<int(const char*, const char*)>("rename");
  ++counters().metadata_calls;
  return real(from, to);
}
int unlink(const char* path) noexcept {
  static auto* const real = next_symbol<int(const char*)>("unlink");
  ++counters().metadata_calls;
  return real(path);
}
}
