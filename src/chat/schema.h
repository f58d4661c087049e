// Private to chat: the tables (docs/state-machine.md) and the version of their format.
#pragma once

#include "chat/sqlite.h"

namespace parley::chat {

inline constexpr int kStateFormat = static_cast<int>(kNewestStateFormat);

// Makes the tables of the first format in an empty file. Throws StateFailure for a newer format or another
// program's file.
void prepare_schema(SQLite::Database& db);

// Inside the transaction of the command that needs it.
void raise_format(SQLite::Database& db, StateFormat from, StateFormat to);

// For a reader: throws unless the file holds a state of this format.
void require_schema(SQLite::Database& db);

// Not so in a file that no program since the release without them has written.
[[nodiscard]] bool has_hash_columns(SQLite::Database& db);

}  // namespace parley::chat
