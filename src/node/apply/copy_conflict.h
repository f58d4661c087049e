// The Applier makes one copy of the state at a time, and a copy for a snapshot takes precedence over a copy
// for a backup. These are the values of StateCopied::error with which it then reports the backup's copy.
// BackupCopier recognizes them, and asks for the copy again.
#pragma once

#include <string_view>

namespace parley::node {

// The copy was not started, because a snapshot was being created.
inline constexpr std::string_view kCopyRejectedForSnapshot = "the state is being copied for another node";
// The copy was running, and was discarded so that a snapshot could be created.
inline constexpr std::string_view kCopyInterruptedBySnapshot =
    "another node needed a copy of the state first";

}  // namespace parley::node
