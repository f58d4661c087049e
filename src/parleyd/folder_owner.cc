#include "parleyd/folder_owner.h"

#include <fmt/format.h>
#include <grp.h>
#include <linux/securebits.h>
#include <pwd.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <utility>

#include "base/os/atomic_file.h"

namespace parley::parleyd {

std::optional<FolderOwner> other_owner_of(const std::string& folder) {
  struct stat folder_status{};
  if (::geteuid() != 0 || ::stat(folder.c_str(), &folder_status) != 0 || folder_status.st_uid == 0) {
    return std::nullopt;
  }
  const passwd* const account = ::getpwuid(folder_status.st_uid);
  return FolderOwner{.user = folder_status.st_uid,
                     .group = folder_status.st_gid,
                     .name = account != nullptr ? account->pw_name : std::to_string(folder_status.st_uid)};
}

// Calls setfsuid(), so that new files belong to the folder's owner from the moment of their creation. Calling
// chown() after creating each file would leave a root-owned file behind if the process were killed in
// between.
void create_files_as_owner_of(const std::string& data_folder) {
  const auto owner = other_owner_of(data_folder);
  struct stat log{};
  // Change nothing if the `log` folder belongs to root. Such a folder shows that the node normally runs as
  // root, for example in a container, so new files should belong to root too.
  if (!owner || (::stat((data_folder + "/log").c_str(), &log) == 0 && log.st_uid == 0)) {
    return;
  }
  // SECBIT_NO_SETUID_FIXUP lets the process keep root's access to all files after setfsuid(). If a container
  // forbids setting this bit, the process continues with only the permissions of the folder's owner.
  ::prctl(PR_SET_SECUREBITS, ::prctl(PR_GET_SECUREBITS) | SECBIT_NO_SETUID_FIXUP);
  ::setfsgid(owner->group);
  ::setfsuid(owner->user);
  // setfsuid() reports no errors, but returns the previous value. A second call therefore shows whether the
  // first one succeeded.
  if (std::cmp_not_equal(static_cast<uid_t>(::setfsuid(owner->user)), owner->user)) {
    fmt::print(stderr,
               "warning: {} belongs to {}, but new files in it will belong to root; run parleyd as {}\n",
               data_folder, owner->name, owner->name);
  }
}

std::expected<void, std::string> switch_user(const FolderOwner& owner) {
  const passwd* const account = ::getpwuid(owner.user);
  const gid_t group = account != nullptr ? account->pw_gid : owner.group;
  const int groups_set =
      account != nullptr ? ::initgroups(owner.name.c_str(), group) : ::setgroups(0, nullptr);
  if (groups_set != 0 || ::setgid(group) != 0 || ::setuid(owner.user) != 0) {
    return base::file_error("switch to user", owner.name);
  }
  return {};
}

}  // namespace parley::parleyd
