// Reads a backup from a repository for a restore. Nothing here writes to the repository, so read-only
// credentials suffice, and a rehearsal cannot disturb the original cluster's backups.
#pragma once

#include <string>

#include "backup/backup_format.h"
#include "backup_repository/repository.h"

namespace parley::backup_repository {

// Returns `name` if that backup exists, or the name of the newest backup if `name` is empty. It never picks
// an older backup, or one of several chats, by itself: the error then lists the backups to choose from.
[[nodiscard]] Result<std::string> choose_backup(const Repository& repository, const std::string& name);

enum class LostBlobs : bool { fail, skip };

// Passes the state and then the blobs to `sink`, in the way that backup::Unpacker does, except that all blobs
// have the same offset. Calls to `sink` never overlap, but may come from different threads. Skipped blobs are
// added to the result's `missing_blobs`.
[[nodiscard]] Result<backup::Contents> read_backup(const Repository& repository, const std::string& name,
                                                   const backup::Unpacker::Sink& sink, LostBlobs lost_blobs);

}  // namespace parley::backup_repository
