// Checks that old log entries still produce the same state, in every state format.
//
// The folder `logs` holds logs that were recorded from other tests. Each line of state_hashes.txt names a
// log, a state format, and the expected state hash. Applying a command of a newer format would upgrade the
// state beyond that format, so the replay turns every such command into a no-op. `./dev soak replay` confirms
// that the earlier releases compute the same hashes.
//
// The replay uses the default FormatLimits. The logs are too short to reach most of those limits, so this
// test does not notice every change to them.
//
// If a hash differs, nodes of different releases would diverge. Do not update the hash, unless you have
// raised kStateHashVersion. Instead, restrict the changed rule to a new state format, as CONTRIBUTING.md
// describes under "How a format changes".
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "tests/chat/chat_harness.h"
#include "tests/chat/replay/recorded_log.h"
#include "tests/support/test_environment.h"

namespace parley::chat::testing {
namespace {

struct ExpectedHash {
  std::string log_name;
  int max_format = 0;
  std::uint64_t hash = 0;
};

std::filesystem::path replay_folder() { return parley::testing::repository_root() / "tests/chat/replay"; }

std::vector<ExpectedHash> read_expected_hashes() {
  std::ifstream file(replay_folder() / "state_hashes.txt");
  std::vector<ExpectedHash> hashes;
  for (ExpectedHash line; file >> line.log_name >> line.max_format >> line.hash;) {
    hashes.push_back(line);
  }
  EXPECT_TRUE(file.eof()) << "cannot read line " << hashes.size() + 1 << " of state_hashes.txt";
  return hashes;
}

std::vector<RecordedEntry> read_log_of(const ExpectedHash& expected) {
  std::ifstream file(replay_folder() / "logs" / expected.log_name);
  return read_recorded_log(file);
}

TEST(Replay, RecordedLogsProduceTheSameStateHashes) {
  for (const ExpectedHash& expected : read_expected_hashes()) {
    SCOPED_TRACE(expected.log_name + " in format " + std::to_string(expected.max_format));
    ChatHarness harness;
    StateMachine& machine = harness.machine();
    for (const auto& [format, entry] : read_log_of(expected)) {
      const Position position = machine.applied().next();
      ASSERT_TRUE(format > expected.max_format
                      ? machine.apply_no_op(position).has_value()
                      : machine.apply(position, entry.timestamp, entry.command).has_value())
          << "at position " << position.value();
    }
    EXPECT_EQ(machine.hash().value().value, expected.hash);
  }
}

TEST(Replay, EveryRecordedLogHasAnExpectedHash) {
  std::set<std::string> replayed_logs;
  for (const ExpectedHash& expected : read_expected_hashes()) {
    replayed_logs.insert(expected.log_name);
  }
  for (const auto& file : std::filesystem::directory_iterator(replay_folder() / "logs")) {
    EXPECT_TRUE(replayed_logs.contains(file.path().filename())) << "state_hashes.txt omits " << file.path();
  }
}

// This test checks only that each type of command occurs in a log, and not that the command succeeds there.
TEST(Replay, EveryCommandIsInARecordedLog) {
  std::set<std::size_t> numbers;
  for (const ExpectedHash& expected : read_expected_hashes()) {
    for (const auto& [format, entry] : read_log_of(expected)) {
      if (format <= expected.max_format) {
        numbers.insert(decode_command(entry.command).value().index() + 1);
      }
    }
  }
  for (std::size_t number = 1; number <= kNewestCommand; ++number) {
    EXPECT_TRUE(numbers.contains(number)) << "no replayed log contains command " << number;
  }
}

}  // namespace
}  // namespace parley::chat::testing
