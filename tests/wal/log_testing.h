// Helpers shared by the tests of the write-ahead log. They build entries and batches, and open, compact and
// read a log.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "raft/codec.h"
#include "sim/environment/faulty_file_system.h"
#include "wal/log.h"

namespace parley::wal {

inline constexpr std::uint64_t kSmallSegmentBytes = 8192;

inline raft::Member member(std::uint32_t id) {
  return {.id = raft::NodeId(id), .incarnation = raft::Incarnation(id * 1000ULL)};
}

inline raft::Configuration configuration(std::uint32_t members) {
  raft::Configuration result;
  for (std::uint32_t id = 1; id <= members; ++id) {
    result.voters.push_back(member(id));
  }
  return result;
}

inline raft::Entry entry(std::uint64_t index, std::uint64_t term, std::string data) {
  return {.index = raft::Index(index), .term = raft::Term(term), .data = raft::Payload(std::move(data))};
}

inline raft::Entry configuration_entry(std::uint64_t index, std::uint64_t term, std::uint32_t members) {
  return {.index = raft::Index(index),
          .term = raft::Term(term),
          .kind = raft::EntryKind::configuration,
          .data = raft::Payload(raft::encode(configuration(members)))};
}

inline raft::StorageBatch batch(std::vector<raft::Entry> entries) { return {.entries = std::move(entries)}; }

inline raft::StorageBatch vote(std::uint64_t term, std::uint32_t member_id) {
  return {.hard_state = raft::HardState{.term = raft::Term(term), .voted_for = member(member_id)}};
}

inline raft::BootstrapRecord bootstrap_record() {
  return {.configuration = configuration(3), .cluster_id = {{7, 7}}, .state_seed = "seed"};
}

inline raft::CompactionPoint point(std::uint64_t index, std::uint64_t term, std::uint32_t members = 3,
                                   std::string state_file = "state.db") {
  return {.index = raft::Index(index),
          .term = raft::Term(term),
          .configuration = configuration(members),
          .founding = bootstrap_record(),
          .state_file = std::move(state_file)};
}

// Compacts the log up to `at`, and deletes all segments that this makes obsolete.
inline DiskResult<void> compact(Log& log, const raft::CompactionPoint& at) {
  if (auto recorded = log.compact(at); !recorded) {
    return recorded;
  }
  while (true) {
    const auto deleted = log.delete_compacted_segment();
    if (!deleted) {
      return std::unexpected(deleted.error());
    }
    if (!*deleted) {
      return {};
    }
  }
}

inline Options small_options(std::uint64_t seed = 1) {
  return {.segment_size_bytes = kSmallSegmentBytes, .seed = seed, .preallocates_in_thread = false};
}

inline const std::string kFolder = "data/log";

// Creates the folder "data" and syncs its parent, as a node does for its data folder.
inline void make_data_folder(FileSystem& files) {
  ASSERT_TRUE(files.make_folder("data"));
  ASSERT_TRUE(files.sync_folder("."));
}

inline Log::Opened must_open(FileSystem& files, const Options& options = small_options()) {
  auto opened = Log::open(files, kFolder, options);
  if (!opened) {
    ADD_FAILURE() << opened.error().describe();
    std::abort();
  }
  return std::move(*opened);
}

// Returns all entries after the compaction point. It reads them with many small reads.
inline std::vector<raft::Entry> read_all(const Log& log, const raft::RecoveredLog& recovered) {
  std::vector<raft::Entry> all;
  for (raft::Index next = recovered.compaction.index.next(); next <= recovered.last;) {
    auto part = log.read(next, 300);
    if (!part || part->empty()) {
      ADD_FAILURE() << "entry " << next.value() << " is missing"
                    << (part ? std::string() : ": " + part.error().describe());
      break;
    }
    next = part->back().index.next();
    all.insert(all.end(), std::make_move_iterator(part->begin()), std::make_move_iterator(part->end()));
  }
  return all;
}

}  // namespace parley::wal
