// Makes SQLite's WAL durable before the state is opened for writing. Private to src/chat.
#pragma once

#include <string>

#include "chat/sqlite/sqlite.h"

namespace parley::chat {

// Writes every byte of SQLite's WAL back in place, and syncs the file. A sync alone is not enough: after a
// failed fdatasync the kernel marks the unwritten pages as clean, so the next fdatasync succeeds without
// writing them. Throws StateException on failure.
void rewrite_wal(const StateOptions& options);

}  // namespace parley::chat
