#include "lab/model_checker/log_table.h"

#include <fmt/format.h>

#include "raft/diagnostics/describe.h"

namespace parley::lab::model_checker {

LogTable::LogTable(Symmetry symmetry) : symmetry_(std::move(symmetry)) {
  logs_.add({.prefixes = {ids_.intern({}).first}});
}

LogId LogTable::intern(std::span<const raft::Entry> entries) {
  LogId log = LogId::empty;
  for (const raft::Entry& entry : entries) {
    const auto [longer, is_new] = ids_.intern({log, raft::describe(entry)});
    if (is_new) {
      StoredLog stored{.entries = logs_[log].entries, .prefixes = logs_[log].prefixes};
      stored.entries.push_back(entry);
      stored.prefixes.push_back(longer);
      logs_.add(std::move(stored));
    }
    log = longer;
  }
  return log;
}

LogId LogTable::image(LogId log, std::size_t permutation) {
  std::optional<LogId>& known = logs_[log].images[permutation];
  if (!known) {
    std::vector<raft::Entry> renamed = logs_[log].entries;
    for (raft::Entry& entry : renamed) {
      entry = permuted(entry, symmetry_[permutation]);
    }
    known = intern(renamed);
  }
  return *known;
}

std::string describe_log(std::span<const raft::Entry> entries) {
  std::string text;
  for (const raft::Entry& entry : entries) {
    text += fmt::format("{}{}/{}", text.empty() ? "" : " ", entry.index.value(), entry.term.value());
  }
  return "[" + text + "]";
}

}  // namespace parley::lab::model_checker
