// LogTable assigns an integer id to each distinct Raft log. Equal logs have equal ids, so two logs, or their
// prefixes, can be compared by their ids alone. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "lab/model_checker/id_table.h"
#include "lab/model_checker/node_ids.h"
#include "raft/types.h"

namespace parley::lab::model_checker {

enum class LogId : std::uint32_t { empty = 0 };

class LogTable {
 public:
  explicit LogTable(Symmetry symmetry);

  [[nodiscard]] LogId intern(std::span<const raft::Entry> entries);
  [[nodiscard]] const std::vector<raft::Entry>& entries(LogId log) const { return logs_[log].entries; }
  [[nodiscard]] std::size_t length(LogId log) const { return logs_[log].prefixes.size() - 1; }
  // `length` must not exceed the length of the log.
  [[nodiscard]] LogId prefix(LogId log, std::size_t length) const { return logs_[log].prefixes[length]; }
  [[nodiscard]] bool starts_with(LogId log, LogId start) const {
    return length(start) <= length(log) && prefix(log, length(start)) == start;
  }
  // Returns the id of the log that results from permuting the node ids in the entries of `log`. `permutation`
  // is an index into this table's Symmetry, which is a list of permutations (see node_ids.h).
  [[nodiscard]] LogId image(LogId log, std::size_t permutation);

 private:
  struct StoredLog {
    std::vector<raft::Entry> entries;
    std::vector<LogId> prefixes;  // Element n is the id of the prefix with n entries, up to the whole log.
    PerPermutation<std::optional<LogId>> images{};
  };

  Symmetry symmetry_;
  Interner<LogId, std::pair<LogId, std::string>> ids_;  // Keyed by (log without last entry, last entry).
  IdTable<LogId, StoredLog> logs_;
};

// Formats a log with each entry as index/term, such as "[1/1 2/2 3/2]".
[[nodiscard]] std::string describe_log(std::span<const raft::Entry> entries);

}  // namespace parley::lab::model_checker
