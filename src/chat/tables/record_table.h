// RecordTable holds the cluster records. The table exists from state format 6 on. Private to chat, and used
// only on the thread that owns the Store.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chat/model/cluster_record.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

class RecordTable {
 public:
  RecordTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v6_cluster_records) {}

  // Returns none if the record does not exist.
  [[nodiscard]] Position version_of(const std::string& name) {
    return sql_.first<Position>("SELECT version FROM record WHERE name = ?", name).value_or(Position());
  }
  [[nodiscard]] std::optional<ClusterRecord> find(const std::string& name) {
    return sql_.first<ClusterRecord>("SELECT name, value, version FROM record WHERE name = ?", name);
  }
  // Returns the records whose names start with `prefix`, in order of name.
  [[nodiscard]] std::vector<ClusterRecord> with_prefix(const std::string& prefix) {
    const std::string end = prefix + '\x7f';  // This character sorts after all that a name can contain.
    return sql_.all<ClusterRecord>(
        "SELECT name, value, version FROM record WHERE name >= ? AND name < ? ORDER BY name", prefix, end);
  }
  [[nodiscard]] std::int64_t count() {
    return sql_.first<std::int64_t>("SELECT id FROM record ORDER BY id DESC LIMIT 1").value_or(0);
  }
  void put(const std::string& name, std::string_view value, Position version) {
    if (sql_.execute("UPDATE record SET version = ?, value = ? WHERE name = ?", version, SqlBlob{value},
                     name) == 0) {
      sql_.execute("INSERT INTO record VALUES (?, ?, ?, ?)", count() + 1, name, version, SqlBlob{value});
    }
  }

 private:
  Statements sql_;
};

}  // namespace parley::chat
