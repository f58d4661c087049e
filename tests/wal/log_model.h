// A simple in-memory model of a log's contents, with which the tests compare the real log. This file also has
// helpers that copy a simulated disk, and that build a small sample log.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <ostream>
#include <string>
#include <vector>

#include "log_testing.h"

namespace parley::wal {

struct Model {
  raft::HardState hard_state;
  raft::CompactionPoint compaction;
  std::vector<raft::Entry> entries;  // The entries after the compaction point.

  bool operator==(const Model&) const = default;

  [[nodiscard]] raft::Index last() const { return entries.empty() ? compaction.index : entries.back().index; }

  void apply(const raft::StorageBatch& batch) {
    if (batch.hard_state) {
      hard_state = *batch.hard_state;
    }
    if (batch.installed) {
      compact(*batch.installed);
    }
    for (const raft::Entry& entry : batch.entries) {
      std::erase_if(entries, [&](const raft::Entry& old) { return old.index >= entry.index; });
      entries.push_back(entry);
    }
  }

  void compact(const raft::CompactionPoint& point) {
    const bool has_point_entry =
        point.index == compaction.index || std::ranges::any_of(entries, [&](const raft::Entry& entry) {
          return entry.index == point.index && entry.term == point.term;
        });
    std::erase_if(entries,
                  [&](const raft::Entry& entry) { return !has_point_entry || entry.index <= point.index; });
    compaction = point;
  }
};

inline std::ostream& operator<<(std::ostream& out, const Model& model) {
  out << "term " << model.hard_state.term.value() << ", compacted to " << model.compaction.index.value()
      << ", entries";
  for (const raft::Entry& entry : model.entries) {
    out << ' ' << entry.index.value() << '/' << entry.term.value();
  }
  return out;
}

// Reads the contents of an opened log into a Model. Also checks that the recovered last index, newest
// entries, terms and configurations agree with the entries that were read.
inline Model content_of(const Log& log, const Recovered& recovered) {
  Model model{.hard_state = recovered.log.hard_state,
              .compaction = recovered.log.compaction,
              .entries = read_all(log, recovered.log)};
  EXPECT_EQ(model.last(), recovered.log.last);
  const std::vector<raft::Entry>& tail = recovered.log.entries;
  EXPECT_LE(tail.size(), model.entries.size());
  EXPECT_TRUE(std::ranges::equal(tail.rbegin(), tail.rend(), model.entries.rbegin(),
                                 model.entries.rbegin() + static_cast<std::ptrdiff_t>(tail.size())));
  std::vector<raft::TermRun> terms;
  std::vector<raft::ConfigurationAt> configurations;
  for (const raft::Entry& entry : model.entries) {
    if (terms.empty() || terms.back().term != entry.term) {
      terms.push_back({.first = entry.index, .term = entry.term});
    }
    if (entry.kind == raft::EntryKind::configuration) {
      configurations.push_back(
          {.index = entry.index, .configuration = raft::decode_configuration(entry.data.view()).value()});
    }
  }
  EXPECT_EQ(recovered.log.terms, terms);
  EXPECT_EQ(recovered.log.configurations, configurations);
  return model;
}

// A copy of all files on a simulated disk, as a map from path to contents.
using Image = std::map<std::string, std::string>;

inline Image image_of(const sim::FaultyFileSystem& disk) {
  Image image;
  for (const std::string& path : disk.files()) {
    image[path] = disk.content(path);
  }
  return image;
}

inline void restore_image(sim::FaultyFileSystem& disk, const Image& image) {
  make_data_folder(disk);
  for (const auto& [path, content] : image) {
    disk.set_content(path, content);
  }
}

// A sample log of a few small segments. It has votes, overwritten entries, configurations, batches of
// different sizes, and a compaction that deleted segments. It does not end with a seal.
struct SampleLog {
  Image image;
  std::vector<Model> history;  // The expected contents after each batch, oldest first.
};

inline SampleLog make_sample_log() {
  SampleLog sample;
  sim::FaultyFileSystem disk(1);
  make_data_folder(disk);
  Model model;
  {
    auto [log, recovered] =
        must_open(disk, {.segment_size_bytes = 4096, .seed = 5, .preallocates_in_thread = false});
    sample.history.push_back(model);
    const auto store = [&](const raft::StorageBatch& stored) {
      ASSERT_TRUE(log.append(stored));
      model.apply(stored);
      sample.history.push_back(model);
    };
    const auto compact_to = [&](const raft::CompactionPoint& at) {
      ASSERT_TRUE(compact(log, at));
      model.compact(at);
      sample.history.push_back(model);
    };
    store({.hard_state = raft::HardState{.term = raft::Term(1)}, .entries = {configuration_entry(1, 1, 3)}});
    for (std::uint64_t index = 2; index <= 12; ++index) {
      store(batch({entry(index, 1, std::string(400, static_cast<char>('a' + index)))}));
    }
    store(vote(2, 3));
    store(batch({entry(10, 2, "ten"), entry(11, 2, "eleven")}));
    compact_to(point(9, 1));
    for (std::uint64_t index = 12; index <= 20; ++index) {
      store(batch({entry(index, 2, std::string(300, 'z')), entry(index + 1, 2, "soon overridden")}));
    }
    store(batch({configuration_entry(21, 2, 5)}));
    store(batch({entry(22, 2, std::string(100, 'q')), entry(23, 2, "last but one"), entry(24, 2, "last")}));
  }
  sample.image = image_of(disk);
  return sample;
}

}  // namespace parley::wal
