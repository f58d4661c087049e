// A library for LD_PRELOAD that imitates a stalled disk for one operation. For any path FILE, unlink(FILE)
// blocks while the file FILE.stall exists, for up to five minutes. Before it blocks, unlink() creates the
// file FILE.stalled, so that a test can wait until the call has begun.
#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <fstream>
#include <string>
#include <tuple>

#include "tests/support/wait_until.h"

extern "C" int unlink(const char* name) noexcept {
  const std::string path = name;
  const auto may_proceed = [&path] { return ::access((path + ".stall").c_str(), F_OK) != 0; };
  if (!may_proceed()) {
    const std::ofstream marker(path + ".stalled");
    std::ignore = parley::testing::wait_until(may_proceed, std::chrono::minutes(5));
  }
  return ::unlinkat(AT_FDCWD, name, 0);
}
