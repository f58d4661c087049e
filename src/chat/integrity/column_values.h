// Adds an SQLite value to a row's hash or to its key. StateHasher hashes the rows that change, and
// RowHashScan hashes the rows that are stored. Both use these functions, because their results must agree
// exactly. Private to src/chat. Used only on the thread that uses the connection.
#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "chat/integrity/row_hash_scan.h"
#include "chat/tables/row_hash.h"

namespace parley::chat {

[[nodiscard]] inline std::string_view column_bytes(sqlite3_value* value) {
  const void* const bytes = sqlite3_value_blob(value);
  return {static_cast<const char*>(bytes),
          bytes == nullptr ? 0 : static_cast<std::size_t>(sqlite3_value_bytes(value))};
}

inline void add_column_to_hash(RowHash& hash, sqlite3_value* value) {
  if (sqlite3_value_type(value) == SQLITE_INTEGER) {
    hash.add(std::int64_t{sqlite3_value_int64(value)});
  } else {
    hash.add(column_bytes(value));
  }
}

inline void add_column_to_key(RowKey& key, sqlite3_value* value) {
  if (sqlite3_value_type(value) == SQLITE_INTEGER) {
    key.emplace_back(std::int64_t{sqlite3_value_int64(value)});
  } else {
    key.emplace_back(std::string(column_bytes(value)));
  }
}

}  // namespace parley::chat
