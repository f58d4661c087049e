// An operator often runs parleyd as root on a data folder that belongs to the service's user. These functions
// make the process behave as that user. Call them on the main thread before any other thread starts.
#pragma once

#include <sys/types.h>

#include <expected>
#include <optional>
#include <string>

namespace parley::parleyd {

struct FolderOwner {
  uid_t user = 0;
  gid_t group = 0;
  std::string name;  // The user's name, or the numeric user id if the user has no name.
};

// Returns the owner of `folder` if this process runs as root and the folder belongs to another user.
[[nodiscard]] std::optional<FolderOwner> other_owner_of(const std::string& folder);

// Makes the owner of `data_folder` the owner of every file that the process creates after this call. This has
// an effect only if the process runs as root and the folder belongs to another user. Where the system allows
// it, the process keeps root's permissions, so it can still read a backup that belongs to root. Prints a
// warning if the process cannot create files as that user.
//
// As an exception, the function does nothing if the subfolder `log` belongs to root, because that shows that
// the node normally runs as root.
void create_files_as_owner_of(const std::string& data_folder);

// Gives up root's permissions permanently, and takes those of `owner` and the owner's groups.
[[nodiscard]] std::expected<void, std::string> switch_user(const FolderOwner& owner);

}  // namespace parley::parleyd
