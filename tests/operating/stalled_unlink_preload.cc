// A library for LD_PRELOAD that imitates a stalled disk for one operation. While the file FILE.stall exists,
// unlink(FILE) blocks. It creates FILE.stalled first, so that a test can wait until the call has begun.
#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <fstream>
#include <string>
#include <thread>

extern "C" int unlink(const char* name) noexcept {
  const std::string path = name;
  while (::access((path + ".stall").c_str(), F_OK) == 0) {
    const std::ofstream marker(path + ".stalled");
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return ::unlinkat(AT_FDCWD, name, 0);
}
