#include "base/os/standard_descriptors.h"

#include <fcntl.h>
#include <unistd.h>

#include <initializer_list>

namespace parley::base {

void reserve_standard_descriptors() {
  for (const int file : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    // Keep a standard stream that the process has inherited, and open /dev/null in place of any other. A
    // descriptor with FD_CLOEXEC cannot have been inherited across exec. So if `file` has that flag, the
    // stream was closed at startup, and a library's initializer has taken the free descriptor number. For
    // example, gRPC's initializer does that when it tests for eventfd support.
    const int flags = ::fcntl(file, F_GETFD);
    if (flags >= 0 && (flags & FD_CLOEXEC) == 0) {
      continue;
    }
    const int null = ::open("/dev/null", file == STDIN_FILENO ? O_WRONLY : O_RDONLY);
    if (null >= 0 && null != file) {
      ::dup2(null, file);
      ::close(null);
    }
  }
}

}  // namespace parley::base
