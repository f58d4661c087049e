// Creates the state's SQL tables (docs/state-machine.md), upgrades them to newer state formats, and checks
// the format of an existing file. Private to chat.
#pragma once

#include "chat/sqlite/sqlite.h"

namespace parley::chat {

inline constexpr int kNewestFormatNumber = static_cast<int>(kNewestStateFormat);

// Prepares a file for writing. Creates the tables of format 1 if the file is empty, and adds the columns for
// the state hash if they are missing. Throws StateException if the file has an unsupported format or belongs
// to another program.
void prepare_schema(SQLite::Database& db);

// Adds the tables of the formats after `from`, up to and including `to`. Must run inside the transaction of
// the command that needs the new format.
void raise_format(SQLite::Database& db, StateFormat from, StateFormat to);

// Checks that a file that is opened only for reading holds a state in a supported format. Throws
// StateException otherwise.
void require_schema(SQLite::Database& db);

// Returns whether the file has the columns that store the state hash. It lacks them if it has only been
// written by releases without that hash.
[[nodiscard]] bool has_hash_columns(SQLite::Database& db);

}  // namespace parley::chat
