// Tests `parley bench` against real nodes. Each kind of load runs briefly, must print valid JSON, and must
// leave no accounts behind.
#include <gmock/gmock.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/cli/json_checks.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/process.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

// The timeout of the CLI's calls. It is generous, because the machine may be busy.
constexpr const char* kTimeout_s = "60";
// Once the log has grown by this many entries, the benchmark has created its accounts and received an
// acknowledgement. Each of its 64 clients waits for an acknowledgement before it sends its next message, so
// at most 64 messages precede the first acknowledgement. This constant is well above 64, because an election
// can put a message into the log more than once.
constexpr std::uint64_t kEntriesUntilAck = 300;

// Parses one JSON object that `parley bench` printed.
class BenchResult {
 public:
  explicit BenchResult(const std::string& json) {
    EXPECT_TRUE(google::protobuf::util::JsonStringToMessage(json, &object_).ok()) << json;
  }
  [[nodiscard]] const google::protobuf::Value& at(const std::string& key) const {
    static const google::protobuf::Value kMissing;
    const auto found = object_.fields().find(key);
    EXPECT_NE(found, object_.fields().end()) << key << " is missing";
    return found == object_.fields().end() ? kMissing : found->second;
  }
  [[nodiscard]] double number(const std::string& key) const {
    EXPECT_TRUE(at(key).has_number_value()) << key << " is not a number";
    return at(key).number_value();
  }

 private:
  google::protobuf::Struct object_;
};

class BenchSuite : public ::testing::Test {
 protected:
  BenchSuite() : ann_(cluster_.servers()) {
    cluster_.wait_for_leader();
    const CliResult result = ann_.run({"register", "ann", "--password-stdin"}, "correct horse\n");
    EXPECT_EQ(result.exit_code, 0) << result.err;
  }
  void TearDown() override { EXPECT_THAT(accounts(), IsEmpty()) << "accounts were left behind"; }

  // Returns the names of the existing accounts that a benchmark created.
  [[nodiscard]] std::vector<std::string> accounts() const {
    const CliResult result = ann_.run({"users", "bench-*"});
    EXPECT_EQ(result.exit_code, 0) << result.err;
    return lines_of(result.out);
  }

  [[nodiscard]] std::uint64_t applied() {
    const auto status = cluster_.status(1);
    return status ? status->applied_index() : 0;
  }

  // Runs a short benchmark. Repeats it once if an election lasted for the whole measurement, or made the
  // benchmark print a notice about a retry.
  [[nodiscard]] CliResult run_despite_election(const std::vector<std::string>& arguments) {
    const std::uint64_t term = cluster_.leader_term();
    CliResult result = ann_.run(arguments);
    const bool was_disturbed = result.err.contains("nothing was acknowledged") ||
                               (result.exit_code == 0 && result.err.contains("outcome unknown, retrying"));
    if (was_disturbed && cluster_.leader_term() != term) {
      result = ann_.run(arguments);
    }
    return result;
  }

  [[nodiscard]] BenchResult bench(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "bench");
    arguments.insert(arguments.end(),
                     {"--seconds", "1", "--warmup", "0.2", "--json", "--timeout", kTimeout_s});
    const CliResult result = run_despite_election(arguments);
    EXPECT_EQ(result.exit_code, 0) << result.err;
    EXPECT_TRUE(is_json_object(result.out)) << result.out;
    BenchResult measured(result.out);
    EXPECT_GT(measured.number("acknowledged"), 0);
    EXPECT_GT(measured.number("acknowledged_per_s"), 0);
    EXPECT_EQ(measured.number("errors"), 0);
    EXPECT_GE(measured.number("longest_gap_ms"), 0);
    EXPECT_GT(measured.number("cpu_us_per_ack"), 0);
    double last = 0;
    for (const char* const key : {"p50_ms", "p90_ms", "p99_ms", "p999_ms", "max_ms"}) {
      EXPECT_GE(measured.number(key), last) << key;
      last = measured.number(key);
    }
    EXPECT_GT(last, 0);
    return measured;
  }

  Cluster cluster_{3};
  CliRunner ann_;
};

TEST_F(BenchSuite, MeasuresSends) {
  EXPECT_EQ(bench({"send", "--clients", "8"}).number("clients"), 8);
  const BenchResult steady = bench({"send", "--rate", "100"});
  EXPECT_EQ(steady.number("rate_per_s"), 100);
  const CliResult as_text =
      run_despite_election({"bench", "send", "--seconds", "0.5", "--warmup", "0", "--timeout", kTimeout_s});
  EXPECT_EQ(as_text.exit_code, 0) << as_text.err;
  EXPECT_THAT(as_text.out, HasSubstr("send: 64 clients at 3 of 3 nodes, 200 bytes per message, "));
  EXPECT_THAT(as_text.err, IsEmpty());
}

TEST_F(BenchSuite, MeasuresReadsAndMixedLoad) {
  const BenchResult reads = bench({"read", "--clients", "8"});
  EXPECT_EQ(reads.at("sends").struct_value().fields().at("acknowledged").number_value(), 0);
  (void)bench({"read", "--stale"});
  const BenchResult mix = bench({"mix", "--reads", "50"});
  for (const char* const kind : {"sends", "reads"}) {
    EXPECT_GT(mix.at(kind).struct_value().fields().at("acknowledged").number_value(), 0);
  }
}

TEST_F(BenchSuite, WatchersSeeEveryMessageOnce) {
  const BenchResult measured = bench({"watch", "--watchers", "20"});
  EXPECT_EQ(measured.number("watchers"), 20);
  EXPECT_GE(measured.number("events"), measured.number("acknowledged") * 10)
      << "two accounts with five watchers each";
  EXPECT_EQ(measured.number("missing") + measured.number("doubled") + measured.number("foreign") +
                measured.number("resyncs"),
            0);
}

TEST_F(BenchSuite, CtrlCPrintsResultAndDeletesAccounts) {
  const std::uint64_t before = applied();
  const CliResult result = ann_.run_signalled(
      {"bench", "send", "--warmup", "0", "--seconds", "100", "--json", "--timeout", kTimeout_s}, SIGINT,
      [&] { return applied() > before + kEntriesUntilAck; });
  EXPECT_EQ(result.exit_code, 0) << result.err;
  const BenchResult measured(result.out);
  EXPECT_GT(measured.number("acknowledged"), 0);
  EXPECT_LT(measured.number("seconds"), 100);
}

// The signals imitate a user who presses Ctrl-C twice while the terminal is being closed.
TEST_F(BenchSuite, BurstOfSignalsStillDeletesAccounts) {
  const TempFolder home;
  const auto output = home.path() / "output";
  const std::uint64_t before = applied();
  Process sends(
      {"env", "XDG_CONFIG_HOME=" + home.path().string(), program("parley").string(), "--servers",
       cluster_.servers(), "--timeout", kTimeout_s, "bench", "send", "--warmup", "0", "--seconds", "100"},
      output);
  ASSERT_TRUE(wait_until([&] { return applied() > before + kEntriesUntilAck; }));
  for (const int signal : {SIGINT, SIGHUP, SIGTERM, SIGINT}) {
    sends.send_signal(signal);
  }
  ASSERT_TRUE(sends.wait_for_exit(std::chrono::minutes(1)));
  EXPECT_EQ(sends.wait_status(), 0);
}

TEST_F(BenchSuite, FailoverReportNamesOldAndNewLeader) {
  const TempFolder home;
  const auto output = home.path() / "output";
  const auto text = [&output] {
    std::ostringstream all;
    all << std::ifstream(output).rdbuf();
    return all.str();
  };
  const std::vector<std::string> command(
      {"env", "XDG_CONFIG_HOME=" + home.path().string(), program("parley").string(), "--servers",
       cluster_.servers(), "--json", "--timeout", kTimeout_s, "bench", "failover", "--warmup", "0"});
  std::optional<Process> failover;
  int killed = 0;
  // The test kills the leader below, and expects the benchmark to report a change from that leader to a new
  // one. But if the leader changes several times in quick succession, the benchmark reports a single change,
  // which names only the first and the last leader. An election just before the leader is killed could thus
  // hide the killed node from the report. So restart the benchmark if an election has happened.
  for (int attempt = 1;; ++attempt) {
    const std::uint64_t term = cluster_.leader_term();
    const std::uint64_t before = applied();
    failover.emplace(command, output);
    ASSERT_TRUE(wait_until([&] { return applied() > before + kEntriesUntilAck; })) << text();
    killed = cluster_.wait_for_leader();
    if (cluster_.leader_term() == term || attempt == 3) {
      break;
    }
    failover->send_signal(SIGINT);
    ASSERT_TRUE(failover->wait_for_exit(std::chrono::minutes(1))) << text();
    std::filesystem::remove(output);
  }
  cluster_.stop(killed, SIGKILL);
  // Wait for a report that names a new leader. The benchmark also reports outages under an unchanged leader.
  const auto is_named_as_successor = [&](int node) {
    return text().contains("\"leader_before\":" + std::to_string(killed) +
                           ",\"leader_after\":" + std::to_string(node));
  };
  const std::vector<int> survivors = cluster_.all_but(killed);
  EXPECT_TRUE(wait_until([&] { return std::ranges::any_of(survivors, is_named_as_successor); })) << text();
  failover->send_signal(SIGINT);
  ASSERT_TRUE(failover->wait_for_exit(std::chrono::minutes(1))) << text();
  EXPECT_EQ(failover->wait_status(), 0) << text();
  const BenchResult measured(lines_of(text()).back());
  EXPECT_EQ(measured.number("errors"), 0) << text();
  bool is_reported = false;
  for (const auto& value : measured.at("interruptions").list_value().values()) {
    const auto& interruption = value.struct_value().fields();
    is_reported = is_reported || (interruption.at("leader_before").number_value() == killed &&
                                  interruption.at("leader_after").number_value() != killed);
  }
  EXPECT_TRUE(is_reported) << text();
}

}  // namespace
}  // namespace parley::testing
