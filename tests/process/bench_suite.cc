// Tests `parley bench` against real nodes. Each kind of load runs briefly, must print valid JSON, and must
// leave no accounts behind.
#include <gmock/gmock.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include <chrono>
#include <csignal>
#include <cstdint>
#include <fstream>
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
// The benchmark needs fewer log entries than this to create its accounts. Once the log has grown by this
// many entries, the benchmark is therefore sending messages.
constexpr std::uint64_t kSetupEntries = 100;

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

  [[nodiscard]] BenchResult bench(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), "bench");
    arguments.insert(arguments.end(),
                     {"--seconds", "1", "--warmup", "0.2", "--json", "--timeout", kTimeout_s});
    const CliResult result = ann_.run(arguments);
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
      ann_.run({"bench", "send", "--seconds", "0.5", "--warmup", "0", "--timeout", kTimeout_s});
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
      [&] { return applied() > before + kSetupEntries; });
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
  ASSERT_TRUE(wait_until([&] { return applied() > before + kSetupEntries; }));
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
  const std::uint64_t before = applied();
  Process failover(
      {"env", "XDG_CONFIG_HOME=" + home.path().string(), program("parley").string(), "--servers",
       cluster_.servers(), "--json", "--timeout", kTimeout_s, "bench", "failover", "--warmup", "0"},
      output);
  ASSERT_TRUE(wait_until([&] { return applied() > before + kSetupEntries; })) << text();
  const int killed = cluster_.wait_for_leader();
  cluster_.stop(killed, SIGKILL);
  const std::string expected_text = "\"leader_before\":" + std::to_string(killed);
  EXPECT_TRUE(wait_until([&] { return text().contains(expected_text); })) << text();
  failover.send_signal(SIGINT);
  ASSERT_TRUE(failover.wait_for_exit(std::chrono::minutes(1))) << text();
  EXPECT_EQ(failover.wait_status(), 0) << text();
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
