#include "parleyd/systemd.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>

#include <cstdlib>

namespace parley::parleyd {

void notify_systemd_alive(const std::string& status) {
  sd_notify(0, ("READY=1\nWATCHDOG=1\nSTATUS=" + status.substr(0, status.find('\n'))).c_str());
}

bool is_journal(int file) {
  const char* const journal = std::getenv("JOURNAL_STREAM");
  struct stat file_status{};
  return journal != nullptr && ::fstat(file, &file_status) == 0 &&
         fmt::format("{}:{}", file_status.st_dev, file_status.st_ino) == journal;
}

}  // namespace parley::parleyd
