#include "parleyd/systemd.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>

#include <cstdlib>

namespace parley::parleyd {

void tell_manager_alive(const std::string& status) {
  sd_notify(0, ("READY=1\nWATCHDOG=1\nSTATUS=" + status.substr(0, status.find('\n'))).c_str());
}

bool is_journal(int file) {
  const char* const journal = std::getenv("JOURNAL_STREAM");
  struct stat about{};
  return journal != nullptr && ::fstat(file, &about) == 0 &&
         fmt::format("{}:{}", about.st_dev, about.st_ino) == journal;
}

}  // namespace parley::parleyd
