// Checkpoints the state on a separate connection. A checkpoint can write thousands of pages and sync several
// times, so the state machine runs large checkpoints on a background thread while it continues to apply
// entries. Private to src/chat. Any thread may call this, but only one checkpoint of a state may run at a
// time.
#pragma once

#include <optional>

#include "chat/sqlite/sqlite.h"

namespace parley::chat {

struct CheckpointResult {
  // How many frames of SQLite's WAL are now in the database file. SQLite syncs that file only if no frames
  // remain to be copied. The frames are durable either way, because a checkpoint first syncs the WAL.
  int frames = 0;
  std::optional<SqliteFailure> failure;
};

[[nodiscard]] CheckpointResult checkpoint_on_new_connection(const StateOptions& options);

}  // namespace parley::chat
