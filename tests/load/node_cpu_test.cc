// Tests reading a value from /metrics text, and computing the nodes' CPU time between two readings.
#include "load/node_cpu.h"

#include <gtest/gtest.h>

#include "base/text/prometheus_text.h"

namespace parley::load {
namespace {

using base::find_metric;

constexpr const char* kMetrics =
    "# HELP process_cpu_seconds_total Total user and system CPU time, in seconds.\n"
    "# TYPE process_cpu_seconds_total counter\n"
    "process_cpu_seconds_total_of_another 7\n"
    "parley_role{role=\"leader\"} 1\n"
    "process_cpu_seconds_total 12.5\n"
    "parley_term nonsense";

TEST(FindMetric, MatchesOnlyTheWholeName) {
  EXPECT_EQ(find_metric(kMetrics, "process_cpu_seconds_total"), 12.5);
  EXPECT_EQ(find_metric(kMetrics, "process_cpu"), std::nullopt);
  EXPECT_EQ(find_metric(kMetrics, "parley_term"), std::nullopt);
  EXPECT_EQ(find_metric("", "parley_term"), std::nullopt);
}

TEST(FindMetric, ReturnsTheFirstLabel) {
  EXPECT_EQ(base::find_metric_label(kMetrics, "parley_role"), "leader");
  EXPECT_EQ(base::find_metric_label(kMetrics, "parley_term"), "");
}

TEST(CpuTimeBetween, IsUnknownIfNodeRestartedOrReadingIsMissing) {
  using std::chrono::seconds;
  const CpuTimes before = {seconds(10), seconds(20)};
  EXPECT_EQ(cpu_time_between(before, CpuTimes{seconds(13), seconds(24)}), seconds(7));
  EXPECT_EQ(cpu_time_between(before, CpuTimes{seconds(50), seconds(1)}), std::nullopt)
      << "a restart is detected even if the total has grown";
  EXPECT_EQ(cpu_time_between(before, std::nullopt), std::nullopt);
  EXPECT_EQ(cpu_time_between(std::nullopt, before), std::nullopt);
}

}  // namespace
}  // namespace parley::load
