// An LD_PRELOAD library that injects faults into a node, controlled through fault_control.h. It shifts the
// node's clocks and makes syncs of its log fail or stall. To let a test simulate a power failure, it also
// saves the previous content of each log page that was written but not yet synced. Tests also preload it into
// the command-line client, to shift that program's clocks.
//
// Shifting clock_gettime() is not enough. A timed wait on a condition variable or a futex passes an absolute
// deadline to the kernel, which is unaware of the shift. In the command-line client, gRPC waits in this way
// on the wall clock (through Abseil's futex with FUTEX_CLOCK_REALTIME). So the library also shifts those
// deadlines. It splits each such wait into short slices that end as spurious wake-ups, so that a thread which
// is already waiting notices a clock jump, as it would with a real one.
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdarg>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <string>
#include <string_view>

#include "tests/process/support/fault_control.h"

namespace {

using parley::testing::FaultControl;
using parley::testing::kDiskPageSize_bytes;
using parley::testing::LogSync;

constexpr std::int64_t kNsPerMs = 1'000'000;
constexpr std::int64_t kNsPerSecond = 1'000'000'000;
constexpr std::int64_t kSlice_ns = 50 * kNsPerMs;

// Returns the original function that this library overrides under `name`.
template <class Function>
Function* next_symbol(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

// Returns the clock's real time, without the shift that this library applies. On x86-64 the function makes a
// direct system call, because a sanitizer's allocator calls clock_gettime() while it holds its own lock, even
// for the process's first allocation. Looking up the original clock_gettime() with dlsym() could then
// deadlock, because dlsym() allocates memory too.
int kernel_clock_gettime(clockid_t clock, timespec* time) {
#ifdef __x86_64__
  long code = SYS_clock_gettime;
  asm volatile("syscall"  // NOLINT(hicpp-no-assembler): this library overrides syscall()
               : "+a"(code)
               : "D"(clock), "S"(time)
               : "rcx", "r11", "memory");
  if (code < 0) {
    errno = static_cast<int>(-code);
    return -1;
  }
  return 0;
#else
  static auto* const function = next_symbol<int(clockid_t, timespec*)>("clock_gettime");
  return function(clock, time);
#endif
}

FaultControl* map_control() {
  const char* const path = std::getenv(parley::testing::kFaultControlVariable);
  const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  if (file < 0) {
    return nullptr;
  }
  void* const memory = ::mmap(nullptr, sizeof(FaultControl), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ::close(file);
  return memory == MAP_FAILED ? nullptr : static_cast<FaultControl*>(memory);
}

// Returns null if the program was started without a FaultControl file.
FaultControl* fault_control() {
  static FaultControl* const mapped = map_control();
  return mapped;
}

// Null until this library's initializers have run. For the monotonic clock, offset_ns() uses this pointer
// instead of calling fault_control(). The first call of fault_control() maps a file, and a sanitizer's
// allocator reads the monotonic clock so early in the process that no file can be mapped yet.
const FaultControl* const control_once_loaded = fault_control();

bool is_wall_clock(clockid_t clock) { return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE; }
std::int64_t offset_ns(clockid_t clock) {
  const bool is_monotonic =
      clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE || clock == CLOCK_BOOTTIME;
  const FaultControl* const control = is_wall_clock(clock) ? fault_control()
                                      : is_monotonic       ? control_once_loaded
                                                           : nullptr;
  return control == nullptr
             ? 0
             : (control->skipped_ms + (is_monotonic ? 0 : control->wall_offset_ms.load())) * kNsPerMs;
}
// Waits on the monotonic clock are left alone unless the test skips time.
bool is_shifted(clockid_t clock) { return is_wall_clock(clock) || offset_ns(clock) != 0; }
std::int64_t to_ns(const timespec& time) { return time.tv_sec * kNsPerSecond + time.tv_nsec; }
timespec to_timespec(std::int64_t ns) { return {.tv_sec = ns / kNsPerSecond, .tv_nsec = ns % kNsPerSecond}; }
std::int64_t kernel_now_ns(clockid_t clock) {
  timespec now{};
  kernel_clock_gettime(clock, &now);
  return to_ns(now);
}

// One slice of a wait for a deadline on the node's shifted clock. `until` is the end of the slice on the
// kernel's clock, and `is_last` is set if the whole wait ends with this slice.
struct WaitSlice {
  timespec until;
  bool is_last;
};
WaitSlice next_slice(clockid_t clock, const timespec& until) {
  const std::int64_t deadline_ns = std::max<std::int64_t>(to_ns(until) - offset_ns(clock), 0);
  const std::int64_t slice_end_ns = kernel_now_ns(clock) + kSlice_ns;
  return {.until = to_timespec(std::min(deadline_ns, slice_end_ns)), .is_last = deadline_ns <= slice_end_ns};
}

// ---- Log files ----

// Returns whether the descriptor refers to a file in a folder named "log".
bool is_log_file(int file) {
  std::array<char, PATH_MAX> path{};
  const std::string link = "/proc/self/fd/" + std::to_string(file);
  const ssize_t size = ::readlink(link.c_str(), path.data(), path.size());
  return size > 0 && std::string_view(path.data(), static_cast<std::size_t>(size)).contains("/log/");
}

// Tracks the unsynced pages of one log file. A copy of each such page's on-disk content is saved, so that a
// test can simulate a power failure. The copy is a file named INODE-PAGE with one of these extensions:
//   .dirty       The next successful sync makes the page durable.
//   .clean       A sync has failed, after which Linux treats the page as clean although it is not durable.
//                Later syncs skip the page unless it is written again.
//   .unfinished  The copy is incomplete.
struct UnsyncedPages {
  std::string folder;
  std::string prefix;  // "INODE-". The page number follows it.

  [[nodiscard]] static UnsyncedPages of(int file) {
    const char* const folder = std::getenv(parley::testing::kUnsyncedFolderVariable);
    struct stat status{};
    if (folder == nullptr || !is_log_file(file) || ::fstat(file, &status) != 0) {
      return {};
    }
    return {.folder = folder, .prefix = std::to_string(status.st_ino) + "-"};
  }
  [[nodiscard]] bool is_tracked() const { return !folder.empty(); }
  [[nodiscard]] std::string path(std::uint64_t number, const char* kind) const {
    return folder + "/" + prefix + std::to_string(number) + kind;
  }

  // Called before a page is written. Saves the page's on-disk content unless it is already saved, and marks
  // the page dirty.
  void save_page(int file, std::uint64_t number) const {
    const std::string dirty = path(number, ".dirty");
    if (::rename(path(number, ".clean").c_str(), dirty.c_str()) == 0 || ::access(dirty.c_str(), F_OK) == 0) {
      return;
    }
    alignas(kDiskPageSize_bytes) std::array<char, kDiskPageSize_bytes> bytes{};
    const auto at = static_cast<off_t>(number * kDiskPageSize_bytes);
    if (::pread(file, bytes.data(), bytes.size(), at) != static_cast<ssize_t>(bytes.size())) {
      return;  // The page is past the end of a file that is still being created.
    }
    // Write the copy under a temporary name, because the node may be killed in the middle of this.
    const std::string unfinished = path(number, ".unfinished");
    const int copy = ::open(unfinished.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (::write(copy, bytes.data(), bytes.size()) == static_cast<ssize_t>(bytes.size())) {
      ::rename(unfinished.c_str(), dirty.c_str());
    }
    ::close(copy);
  }

  // Discards the saved content of a page that has become durable.
  void discard_page(std::uint64_t number) const {
    ::unlink(path(number, ".dirty").c_str());
    ::unlink(path(number, ".clean").c_str());
  }

  // Called after a sync. A successful sync makes the dirty pages durable. A failed sync writes nothing, but
  // marks the pages clean, as Linux does.
  void on_sync(bool succeeded) const {
    for (const auto& entry : std::filesystem::directory_iterator(folder)) {
      const std::string name = entry.path().filename().string();
      if (!name.starts_with(prefix) || !name.ends_with(".dirty")) {
        continue;
      }
      if (succeeded) {
        ::unlink(entry.path().c_str());
      } else {
        std::filesystem::rename(entry.path(),
                                std::filesystem::path(entry.path()).replace_extension(".clean"));
      }
    }
  }
};

// Blocks while syncs are set to stall. Returns false if they are set to fail.
bool wait_for_disk() {
  while (fault_control()->log_sync == LogSync::stalls) {
    fault_control()->is_stalled = 1;
    const timespec interval = {.tv_sec = 0, .tv_nsec = kNsPerMs};
    ::clock_nanosleep(CLOCK_MONOTONIC, 0, &interval, nullptr);
  }
  return fault_control()->log_sync != LogSync::fails;
}

// Returns whether the file was opened with O_DSYNC, so that a write is durable when it returns.
bool is_synced_write(int file) {
  return (::fcntl(file, F_GETFL) & O_DSYNC) != 0;  // NOLINT(cppcoreguidelines-pro-type-vararg)
}

ssize_t write_at(int file, const void* bytes, std::size_t size, off_t offset) {
  static auto* const real = next_symbol<ssize_t(int, const void*, std::size_t, off_t)>("pwrite");
  const UnsyncedPages unsynced = UnsyncedPages::of(file);
  const auto for_each_page = [&](auto action) {
    const auto first = static_cast<std::uint64_t>(offset) / kDiskPageSize_bytes;
    const auto last = (static_cast<std::uint64_t>(offset) + size - 1) / kDiskPageSize_bytes;
    for (std::uint64_t number = first; unsynced.is_tracked() && size > 0 && number <= last; ++number) {
      action(number);
    }
  };
  const bool is_synced = fault_control() != nullptr && is_synced_write(file) && is_log_file(file);
  if (is_synced && fault_control()->log_sync == LogSync::fails) {
    errno = EIO;
    return -1;
  }
  for_each_page([&](std::uint64_t number) { unsynced.save_page(file, number); });
  const ssize_t written = real(file, bytes, size, offset);
  if (is_synced && !wait_for_disk()) {
    errno = EIO;
    return -1;
  }
  if (is_synced) {
    for_each_page([&](std::uint64_t number) { unsynced.discard_page(number); });
  }
  return written;
}

}  // namespace

// ---- Overrides of C library functions ----
// NOLINTBEGIN(cert-dcl37-c,cert-dcl51-cpp,bugprone-reserved-identifier): the C library's names
extern "C" {

int clock_gettime(clockid_t clock, timespec* time) {
  const int code = kernel_clock_gettime(clock, time);
  if (code == 0) {
    *time = to_timespec(to_ns(*time) + offset_ns(clock));
  }
  return code;
}

int gettimeofday(timeval* time, void* /*zone*/) {
  const timespec now = to_timespec(kernel_now_ns(CLOCK_REALTIME) + offset_ns(CLOCK_REALTIME));
  *time = {.tv_sec = now.tv_sec, .tv_usec = now.tv_nsec / 1000};
  return 0;
}

std::time_t time(std::time_t* time) {
  const std::time_t seconds = (kernel_now_ns(CLOCK_REALTIME) + offset_ns(CLOCK_REALTIME)) / kNsPerSecond;
  if (time != nullptr) {
    *time = seconds;
  }
  return seconds;
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* until) {
  static auto* const real = next_symbol<int(pthread_cond_t*, pthread_mutex_t*, clockid_t, const timespec*)>(
      "pthread_cond_clockwait");
  if (!is_shifted(clock)) {
    return real(condition, mutex, clock, until);
  }
  const WaitSlice slice = next_slice(clock, *until);
  const int code = real(condition, mutex, clock, &slice.until);
  return code == ETIMEDOUT && !slice.is_last ? 0 : code;
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* until) {
  constexpr unsigned kIsMonotonic = 2;  // glibc's flag for a condition variable on CLOCK_MONOTONIC.
  const bool is_monotonic = (condition->__data.__wrefs & kIsMonotonic) != 0;
  return pthread_cond_clockwait(condition, mutex, is_monotonic ? CLOCK_MONOTONIC : CLOCK_REALTIME, until);
}

// NOLINTBEGIN(cppcoreguidelines-pro-type-vararg): as the C library declares it
long syscall(long number, ...) {
  static auto* const real = next_symbol<long(long, ...)>("syscall");
  std::array<long, 6> words{};
  va_list arguments;
  va_start(arguments, number);
  for (long& word : words) {
    word = va_arg(arguments, long);
  }
  va_end(arguments);
  const auto* const until =
      reinterpret_cast<const timespec*>(words[3]);  // NOLINT(performance-no-int-to-ptr): as the kernel does
  const bool has_deadline =
      number == SYS_futex && until != nullptr && (words[1] & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET;
  const clockid_t clock = (words[1] & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  if (!has_deadline || !is_shifted(clock)) {
    return real(number, words[0], words[1], words[2], words[3], words[4], words[5]);
  }
  const WaitSlice slice = next_slice(clock, *until);
  const long code = real(number, words[0], words[1], words[2], &slice.until, words[4], words[5]);
  if (code == -1 && errno == ETIMEDOUT && !slice.is_last) {
    errno = EINTR;
  }
  return code;
}
// NOLINTEND(cppcoreguidelines-pro-type-vararg)

ssize_t pwrite(int file, const void* bytes, std::size_t size, off_t offset) {
  return write_at(file, bytes, size, offset);
}
ssize_t pwrite64(int file, const void* bytes, std::size_t size, off_t offset) {
  return write_at(file, bytes, size, offset);
}

int fdatasync(int file) {
  static auto* const real = next_symbol<int(int)>("fdatasync");
  if (fault_control() == nullptr || !is_log_file(file)) {
    return real(file);
  }
  const bool works = wait_for_disk();
  if (const UnsyncedPages unsynced = UnsyncedPages::of(file); unsynced.is_tracked()) {
    unsynced.on_sync(works);
  }
  if (!works) {
    errno = EIO;
    return -1;
  }
  return real(file);
}
}
// NOLINTEND(cert-dcl37-c,cert-dcl51-cpp,bugprone-reserved-identifier)
