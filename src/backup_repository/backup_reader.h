// Reads a backup from a repository for a restore. Nothing here writes to the repository, so read-only
// credentials suffice, and a rehearsal cannot disturb the original cluster's backups.
#pragma once

#include <string>

#include "backup/backup_format.h"
#include "backup_repository/repository.h"

namespace parley::backup_repository {

// Returns the name of the backup to restore: `name` if it is given and exists, or the newest backup if `name`
// is empty. With an empty `name`, it fails if the newest manifest is damaged or if the repository holds
// backups of several chats. The error then suggests the newest intact backup, or the newest of each chat.
[[nodiscard]] Result<std::string> choose_backup(const Repository& repository, const std::string& name);

enum class LostBlobs : bool { fail, skip };

// Passes the state to `sink` in consecutive pieces, and then each blob in one piece. The offset passed with
// every blob is the state's size. Calls to `sink` never overlap, but may come from different threads. With
// LostBlobs::skip, missing and damaged blobs are skipped, and counted in the result's `missing_blobs`.
[[nodiscard]] Result<backup::Contents> read_backup(const Repository& repository, const std::string& name,
                                                   const backup::Unpacker::Sink& sink, LostBlobs lost_blobs);

}  // namespace parley::backup_repository
