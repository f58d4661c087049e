// Runs a few transfers to or from a backup repository or the file store at once, because a single transfer
// spends most of its time waiting for the disk or the S3 server.
#pragma once

#include <cstddef>
#include <functional>

#include "backup_repository/store/error.h"

namespace parley::backup_repository {

// Calls `work` with each number below `count`, on up to four threads. After an error it starts no further
// calls, and returns that error once the running calls have ended.
[[nodiscard]] Result<void> for_each_in_parallel(std::size_t count,
                                                const std::function<Result<void>(std::size_t)>& work);

}  // namespace parley::backup_repository
