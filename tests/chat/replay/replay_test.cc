// Checks that old log entries still produce the same state, in every state format.
//
// The folder `logs` holds logs that were recorded from other tests. Each line of state_hashes.txt names a
// log, a state format, and the expected state hash. Applying a command of a newer format would upgrade the
// state beyond that format, so the replay turns every such command into a no-op. `./dev soak replay` confirms
// that the earlier releases compute the same hashes.
//
// The logs are too short to reach most of the default FormatLimits, so these tests do not notice every change
// to those limits. One test lowers `max_rows_per_command` (the row budget), to check that each Sweep stops at
// the same row as in earlier releases.
//
// If a hash differs, nodes of different releases would diverge. Do not update the hash, unless you have
// raised kStateHashVersion. Instead, restrict the changed rule to a new state format, as CONTRIBUTING.md
// describes under "How a format changes".
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <set>
#include <sstream>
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

// Replays a log into a new state, and returns the state hash after each entry. Fails the test and returns
// early if an entry cannot be applied.
std::vector<std::uint64_t> replay_and_hash(const ExpectedHash& expected, const FormatLimits& limits) {
  ChatHarness harness(limits);
  StateMachine& machine = harness.machine();
  std::vector<std::uint64_t> hashes;
  for (const auto& [format, entry] : read_log_of(expected)) {
    const Position position = machine.applied().next();
    const bool is_applied = format > expected.max_format
                                ? machine.apply_no_op(position).has_value()
                                : machine.apply(position, entry.timestamp, entry.command).has_value();
    if (!is_applied) {
      ADD_FAILURE() << "cannot apply the entry at position " << position.value();
      break;
    }
    hashes.push_back(machine.hash().value().value);
  }
  return hashes;
}

TEST(Replay, RecordedLogsProduceTheSameStateHashes) {
  for (const ExpectedHash& expected : read_expected_hashes()) {
    SCOPED_TRACE(expected.log_name + " in format " + std::to_string(expected.max_format));
    const std::vector<std::uint64_t> hashes = replay_and_hash(expected, {});
    ASSERT_FALSE(hashes.empty());
    EXPECT_EQ(hashes.back(), expected.hash);
  }
}

// A Sweep stops when it has used up its row budget, and a later Sweep continues the work. A release that
// counted those rows differently might reach the same final state, but its intermediate states would differ
// from those of the other nodes. This test therefore takes the state hash after each entry, and compares the
// sum of those hashes. Each line of hash_sums.txt names a log, a state format, the expected sum, and the row
// budget for the replay.
TEST(Replay, BoundedStepsStopAtTheSameRows) {
  std::ifstream file(replay_folder() / "hash_sums.txt");
  ASSERT_NE(file.peek(), std::ifstream::traits_type::eof()) << "hash_sums.txt is missing or empty";
  for (std::string line; std::getline(file, line);) {
    SCOPED_TRACE("hash_sums.txt: " + line);
    std::istringstream fields(line);
    ExpectedHash expected;
    std::size_t budget = 0;
    ASSERT_TRUE(fields >> expected.log_name >> expected.max_format >> expected.hash >> budget);
    const std::vector<std::uint64_t> hashes = replay_and_hash(expected, {.max_rows_per_command = budget});
    EXPECT_EQ(std::accumulate(hashes.begin(), hashes.end(), std::uint64_t{0}), expected.hash);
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
