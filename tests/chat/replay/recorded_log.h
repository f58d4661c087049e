// Writes and reads recorded logs. A recorded log is a text file with the Raft log of a test, which
// replay_test.cc applies again.
//
// Each line holds one command: the state format that it requires, its cluster time and its wall time in
// milliseconds, and its encoding in hex. The first command has position 2, after the bootstrap entry.
#pragma once

#include <gtest/gtest.h>

#include <istream>
#include <ostream>
#include <string>
#include <vector>

#include "base/hex.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {

struct RecordedEntry {
  int required_format = 0;
  Entry entry;
};

inline void write_recorded_entry(std::ostream& out, const Entry& entry) {
  out << static_cast<int>(required_format(decode_command(entry.command).value())) << ' '
      << entry.timestamp.cluster_time_ms << ' ' << entry.timestamp.wall_unix_ms << ' '
      << base::to_hex(entry.command) << '\n';
}

inline std::vector<RecordedEntry> read_recorded_log(std::istream& in) {
  std::vector<RecordedEntry> log;
  int format = 0;
  Timestamp timestamp;
  std::string hex;
  while (in >> format >> timestamp.cluster_time_ms >> timestamp.wall_unix_ms >> hex) {
    log.push_back({format, {timestamp, base::from_hex(hex).value()}});
  }
  EXPECT_TRUE(in.eof()) << "cannot read line " << log.size() + 1 << " of the recorded log";
  return log;
}

}  // namespace parley::chat::testing
