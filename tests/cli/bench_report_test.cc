// Tests the output of `parley bench`: number formatting, the report as a table and as JSON, and the detection
// of outages and leader changes.
#include <gmock/gmock.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "cli/bench/bench_report.h"
#include "cli/bench/number_format.h"
#include "cli/bench/outage_detector.h"

namespace parley::cli {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

TEST(BenchNumberFormat, UsesThreeDigitsAndAUnit) {
  EXPECT_EQ(format_duration(microseconds(8'924)), "8.92 ms");
  EXPECT_EQ(format_duration(microseconds(9'996)), "10.0 ms");
  EXPECT_EQ(format_duration(microseconds(42'100)), "42.1 ms");
  EXPECT_EQ(format_duration(milliseconds(312)), "312 ms");
  EXPECT_EQ(format_duration(microseconds(999'700)), "1.00 s");
  EXPECT_EQ(format_duration(seconds(75)), "75.0 s");
  EXPECT_EQ(format_count(0), "0");
  EXPECT_EQ(format_count(999), "999");
  EXPECT_EQ(format_count(1'234'567), "1,234,567");
  EXPECT_EQ(format_rate(3.44), "3.4");
  EXPECT_EQ(format_rate(6'711.6), "6,712");
}

google::protobuf::Struct parsed_object(const std::string& json) {
  google::protobuf::Struct object;
  EXPECT_TRUE(google::protobuf::util::JsonStringToMessage(json, &object).ok()) << json;
  return object;
}

BenchReport example_report() {
  BenchReport report;
  report.command = "send";
  report.duration = seconds(10);
  report.clients = 64;
  report.servers = 3;
  report.nodes = 3;
  report.body_size_bytes = 200;
  report.sends.acknowledged = 50'000;
  for (int i = 1; i <= 1'000; ++i) {
    report.sends.latencies.add(microseconds(10 * i));
  }
  report.longest_gap = milliseconds(31);
  report.cpu = seconds(10);
  return report;
}

TEST(BenchReportTest, TableFitsInEightyColumns) {
  BenchReport report = example_report();
  report.reads = report.sends;
  report.watch =
      WatchReport{.watchers = 100, .events = 9, .missing = 3, .latency_to_each = report.sends.latencies};
  report.last_error = "127.0.0.1:7700: time ran out";
  const std::vector<std::string> lines = format_report_table(report);
  EXPECT_THAT(lines, Contains(HasSubstr("sends            5,000   5.00 ms   9.01 ms   9.93 ms")));
  EXPECT_THAT(lines, Contains(HasSubstr("longest gap    31.0 ms")));
  EXPECT_THAT(lines, Contains(HasSubstr("missing            3")));
  EXPECT_THAT(lines, Contains(HasSubstr("CPU             100 us")));
  for (const std::string& line : lines) {
    EXPECT_LT(line.size(), 80U) << line;
    EXPECT_THAT(line, Not(::testing::EndsWith(" ")));
  }
}

TEST(BenchReportTest, JsonHasStableKeys) {
  const auto object = parsed_object(to_json(example_report())).fields();
  const auto number = [&object](const std::string& key) { return object.at(key).number_value(); };
  EXPECT_EQ(number("acknowledged_per_s"), 5'000);
  EXPECT_NEAR(number("p50_ms"), 5, 0.05);
  EXPECT_NEAR(number("p90_ms"), 9, 0.09);
  EXPECT_NEAR(number("p99_ms"), 9.9, 0.1);
  EXPECT_NEAR(number("p999_ms"), 9.99, 0.1);
  EXPECT_EQ(number("errors"), 0);
  EXPECT_EQ(number("retries"), 0);
  EXPECT_EQ(number("longest_gap_ms"), 31);
  EXPECT_EQ(number("cpu_us_per_ack"), 200);
}

TEST(BenchReportTest, UnknownValuesAreNullInJson) {
  BenchReport report = example_report();
  report.cpu.reset();
  EXPECT_TRUE(parsed_object(to_json(report)).fields().at("cpu_us_per_ack").has_null_value());
  report.sends = {};
  report.cpu = seconds(1);
  const auto object = parsed_object(to_json(report)).fields();
  EXPECT_TRUE(object.at("cpu_us_per_ack").has_null_value());
  EXPECT_TRUE(object.at("p99_ms").has_null_value());
  EXPECT_EQ(object.at("acknowledged_per_s").number_value(), 0);
}

TEST(BenchReportTest, WatchDeliveryFaultsCountAsErrors) {
  BenchReport report = example_report();
  report.sends.errors = 1;
  report.watch = WatchReport{.missing = 2, .duplicated = 3, .foreign = 5, .resyncs = 4};
  const auto object = parsed_object(to_json(report)).fields();
  EXPECT_EQ(object.at("errors").number_value(), 15);
  EXPECT_EQ(object.at("doubled").number_value(), 3);
  EXPECT_EQ(object.at("foreign").number_value(), 5);
  EXPECT_THAT(format_report_table(report),
              Contains(HasSubstr("foreign            5  events meant for other accounts")));
}

TEST(BenchReportTest, LostWatchConnectionsAreReportedButAreNotErrors) {
  BenchReport report = example_report();
  report.watch = WatchReport{.connection_losses = 30, .last_connection_error = "silent for 6.0 s"};
  EXPECT_EQ(report.errors(), 0U);
  const std::vector<std::string> lines = format_report_table(report);
  EXPECT_THAT(lines, Contains(HasSubstr("disconnects         30")));
  EXPECT_THAT(lines, Contains(HasSubstr("silent for 6.0 s")));
}

class OutageDetectorTest : public ::testing::Test {
 protected:
  [[nodiscard]] static OutageDetector::Time at(int ms) {
    return OutageDetector::Time(seconds(1'000) + milliseconds(ms));
  }
  [[nodiscard]] static load::LeaderInfo leadership(std::uint32_t node, std::uint64_t term, int asked_ms) {
    return {.term = term, .node = node, .address = {}, .applied = 0, .requested_at = at(asked_ms)};
  }
  const load::Gap no_gap_{};  // No gap is open, because acknowledgements are arriving.
  OutageDetector detector_{milliseconds(50)};
};

TEST_F(OutageDetectorTest, LeaderChangeIsReportedEvenWithShortGap) {
  EXPECT_THAT(detector_.take_completed(leadership(2, 7, 0), no_gap_), IsEmpty());
  detector_.add({{at(100), at(106)}, {at(1'000), at(1'026)}, {at(1'030), at(1'036)}});
  EXPECT_THAT(detector_.take_completed(leadership(2, 7, 990), no_gap_), IsEmpty());
  EXPECT_THAT(detector_.take_completed(leadership(1, 8, 1'060), no_gap_), IsEmpty())
      << "a longer gap may follow";
  EXPECT_THAT(detector_.take_completed(leadership(1, 8, 1'600), no_gap_),
              ElementsAre(Outage{.gap = {at(1'000), at(1'026)}, .leader_before = 2, .leader_after = 1}));
  EXPECT_THAT(detector_.take_completed(leadership(1, 8, 5'000), no_gap_), IsEmpty())
      << "short gaps are not reported";
}

// The detector sees the new leader before that leader has acknowledged any write, so the gap is still open.
// The detector must wait for the gap to end, and then report the gap together with the change of leader.
TEST_F(OutageDetectorTest, GapThatOutlastsElectionIsAttributedToIt) {
  (void)detector_.take_completed(leadership(2, 7, 900), no_gap_);
  detector_.add({{at(980), at(1'000)}});
  EXPECT_THAT(detector_.take_completed(leadership(3, 8, 1'030), {at(1'000), at(1'030)}), IsEmpty());
  EXPECT_THAT(detector_.take_completed(leadership(1, 9, 1'300), {at(1'000), at(1'300)}), IsEmpty())
      << "a second election follows";
  EXPECT_THAT(detector_.take_completed(leadership(1, 9, 1'900), {at(1'000), at(1'900)}), IsEmpty());
  detector_.add({{at(1'000), at(2'000)}});
  EXPECT_THAT(detector_.take_completed(leadership(1, 9, 2'010), no_gap_),
              ElementsAre(Outage{.gap = {at(1'000), at(2'000)}, .leader_before = 2, .leader_after = 1}));
  EXPECT_THAT(detector_.take_completed(leadership(1, 9, 9'000), no_gap_), IsEmpty());
}

TEST_F(OutageDetectorTest, LongGapUnderSameLeaderIsReportedAfterSettling) {
  (void)detector_.take_completed(leadership(2, 7, 0), no_gap_);
  detector_.add({{at(100), at(400)}});
  EXPECT_THAT(detector_.take_completed(leadership(2, 7, 420), no_gap_), IsEmpty())
      << "a node may not know the new leader yet";
  EXPECT_THAT(detector_.take_completed(leadership(2, 7, 950), no_gap_),
              ElementsAre(Outage{.gap = {at(100), at(400)}, .leader_before = 2, .leader_after = 2}));
  EXPECT_THAT(detector_.take_completed(leadership(2, 7, 1'500), no_gap_), IsEmpty());
}

TEST_F(OutageDetectorTest, FinishReportsOutageInProgress) {
  (void)detector_.take_completed(leadership(2, 7, 0), no_gap_);
  detector_.add({{at(100), at(200)}, {at(300), at(310)}});
  EXPECT_THAT(detector_.finish({at(400), at(900)}),
              ElementsAre(Outage{.gap = {at(100), at(200)}, .leader_before = 2, .leader_after = 2},
                          Outage{.gap = {at(400), at(900)}, .leader_before = 2, .has_ended = false}));
}

TEST_F(OutageDetectorTest, FinishReportsUnsettledLeaderChange) {
  (void)detector_.take_completed(leadership(2, 7, 0), no_gap_);
  EXPECT_THAT(detector_.take_completed(leadership(1, 8, 100), no_gap_), IsEmpty());
  EXPECT_THAT(detector_.finish(no_gap_),
              ElementsAre(Outage{.gap = {at(100), at(100)}, .leader_before = 2, .leader_after = 1}));
}

TEST_F(OutageDetectorTest, FormatsOutageAsTextAndJson) {
  const Outage change{.gap = {at(0), at(26)}, .leader_before = 2, .leader_after = 1};
  EXPECT_THAT(describe(change),
              HasSubstr("  no response for 26.0 ms, the leader changed from node 2 to node 1"));
  EXPECT_THAT(describe(Outage{.gap = {at(0), at(300)}, .leader_before = 2, .leader_after = 2}),
              HasSubstr("node 2 is still the leader"));
  const auto object = parsed_object(to_json(change)).fields();
  EXPECT_EQ(object.at("gap_ms").number_value(), 26);
  EXPECT_EQ(object.at("leader_before").number_value(), 2);
  EXPECT_EQ(object.at("leader_after").number_value(), 1);
  EXPECT_TRUE(parsed_object(to_json(Outage{})).fields().at("leader_after").has_null_value());
}

}  // namespace
}  // namespace parley::cli
