#include "script_disk.h"

#include <algorithm>

#include "raft/codec.h"
#include "raft/index_math.h"

namespace parley::raft::testing {

void ScriptDisk::store(const StorageBatch& batch) {
  if (batch.hard_state) {
    hard_state = *batch.hard_state;
  }
  if (batch.installed) {
    const bool keeps = std::ranges::any_of(entries_, [&](const Entry& entry) {
      return entry.index == batch.installed->index && entry.term == batch.installed->term;
    });
    if (!keeps) {
      entries_.clear();
    }
    compact(*batch.installed);
  }
  for (const Entry& entry : batch.entries) {
    std::erase_if(entries_, [&](const Entry& old) { return old.index >= entry.index; });
    entries_.push_back(entry);
  }
}

void ScriptDisk::compact(const CompactionPoint& point) {
  std::erase_if(entries_, [&](const Entry& entry) { return entry.index <= point.index; });
  compaction = point;
}

RecoveredLog ScriptDisk::recover(std::size_t cached_entries) const {
  RecoveredLog log{.hard_state = hard_state, .compaction = compaction, .last = compaction.index};
  for (const Entry& entry : entries_) {
    if (log.terms.empty() || log.terms.back().term != entry.term) {
      log.terms.push_back({.first = entry.index, .term = entry.term});
    }
    if (auto configuration = configuration_of(entry); configuration && *configuration) {
      log.configurations.push_back({.index = entry.index, .configuration = **configuration});
    }
    log.last = entry.index;
  }
  const std::size_t count = std::min(cached_entries, entries_.size());
  log.entries.assign(entries_.end() - static_cast<std::ptrdiff_t>(count), entries_.end());
  return log;
}

std::vector<Entry> ScriptDisk::read(Index first, std::size_t max_size_bytes) const {
  std::vector<Entry> found;
  std::size_t size_bytes = 0;
  for (const Entry& entry : entries_) {
    if (entry.index < first) {
      continue;
    }
    size_bytes += entry_size_bytes(entry);
    if (!found.empty() && size_bytes > max_size_bytes) {
      break;
    }
    found.push_back(entry);
  }
  if (!found.empty() && found.front().index != first) {
    found.clear();
  }
  return found;
}

}  // namespace parley::raft::testing
