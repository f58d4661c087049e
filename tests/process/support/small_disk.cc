#include "tests/process/support/small_disk.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <unistd.h>

#include <array>
#include <string>
#include <utility>

#include "base/ensure.h"

namespace parley::testing {
namespace {

void mount_tmpfs(const std::filesystem::path& folder, const std::string& size) {
  std::filesystem::create_directories(folder);
  std::filesystem::permissions(folder, std::filesystem::perms::owner_all);
  const std::string options = "mode=0700,size=" + size;
  const int code = ::mount("tmpfs", folder.c_str(), "tmpfs", 0, options.c_str());
  base::ensure(code == 0, "a small tmpfs can be mounted (it needs root)");
}

}  // namespace

SmallDisk::SmallDisk(std::filesystem::path data_folder, LogDisk log)
    : data_folder_(std::move(data_folder)), log_(log) {
  mount_tmpfs(data_folder_, log_ == LogDisk::separate ? "8m" : "128m");
  if (log_ == LogDisk::separate) {
    mount_tmpfs(data_folder_ / "log", "256m");
  }
}

SmallDisk::~SmallDisk() {
  if (log_ == LogDisk::separate) {
    ::umount2((data_folder_ / "log").c_str(), MNT_DETACH);
  }
  ::umount2(data_folder_.c_str(), MNT_DETACH);
}

void SmallDisk::fill(std::uint64_t left_bytes) {
  const int file = ::open((data_folder_ / "filler").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  base::ensure(file >= 0, "a file can be created");
  const std::array<char, 4096> page{};
  while (std::filesystem::space(data_folder_).available > left_bytes &&
         ::write(file, page.data(), page.size()) > 0) {
  }
  ::close(file);
}

void SmallDisk::set_read_only(bool is_read_only) {
  const int code =
      ::mount("tmpfs", data_folder_.c_str(), "tmpfs", MS_REMOUNT | (is_read_only ? MS_RDONLY : 0), nullptr);
  base::ensure(code == 0, "an idle tmpfs can be remounted");
}

void SmallDisk::remove_filler() { std::filesystem::remove(data_folder_ / "filler"); }

}  // namespace parley::testing
