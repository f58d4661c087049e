// Tests that Histogram's quantiles are within 1% of the exact values, for durations of any size.
#include "load/histogram.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <random>
#include <vector>

namespace parley::load {
namespace {

using std::chrono::nanoseconds;

nanoseconds exact_quantile(std::vector<nanoseconds> durations, double q) {
  std::ranges::sort(durations);
  const auto rank = static_cast<std::size_t>(std::ceil(q * static_cast<double>(durations.size())));
  return durations[std::max<std::size_t>(rank, 1) - 1];
}

void expect_close(const std::vector<nanoseconds>& durations) {
  Histogram histogram;
  for (const nanoseconds duration : durations) {
    histogram.add(duration);
  }
  EXPECT_EQ(histogram.count(), durations.size());
  EXPECT_EQ(histogram.max(), exact_quantile(durations, 1));
  for (const double q : {0.0, 0.1, 0.5, 0.9, 0.99, 0.999, 1.0}) {
    const auto expected = static_cast<double>(exact_quantile(durations, q).count());
    EXPECT_NEAR(static_cast<double>(histogram.quantile(q).count()), expected, expected * 0.01)
        << "quantile " << q;
  }
}

TEST(Histogram, AgreesWithExactQuantiles) {
  std::mt19937_64 random(1);
  std::lognormal_distribution<double> latency_distribution(std::log(5e6), 1.2);
  std::uniform_int_distribution<std::int64_t> uniform_distribution(0, 3'600'000'000'000);
  std::vector<nanoseconds> typical_latencies;
  std::vector<nanoseconds> up_to_an_hour;
  for (int i = 0; i < 100'000; ++i) {
    typical_latencies.emplace_back(static_cast<std::int64_t>(latency_distribution(random)));
    up_to_an_hour.emplace_back(uniform_distribution(random));
  }
  expect_close(typical_latencies);
  expect_close(up_to_an_hour);
}

TEST(Histogram, AgreesWithExactQuantilesAtBucketEdges) {
  std::vector<nanoseconds> edges;
  for (int bit = 0; bit < 62; ++bit) {
    for (const std::int64_t offset : {-1, 0, 1}) {
      edges.emplace_back(std::max<std::int64_t>((std::int64_t{1} << bit) + offset, 0));
    }
  }
  for (const nanoseconds edge : edges) {
    expect_close({edge});
    expect_close({edge, edge, edge * 2});
  }
  expect_close(edges);
}

TEST(Histogram, HighQuantileOfFewSamplesIsTheMaximum) {
  Histogram histogram;
  for (int i = 1; i <= 10; ++i) {
    histogram.add(nanoseconds(i));
  }
  EXPECT_EQ(histogram.quantile(0.5), nanoseconds(5));
  EXPECT_EQ(histogram.quantile(0.9), nanoseconds(9));
  EXPECT_EQ(histogram.quantile(0.99), nanoseconds(10));
}

TEST(Histogram, EmptyHistogramReportsZero) {
  EXPECT_EQ(Histogram().quantile(0.5), nanoseconds(0));
  EXPECT_EQ(Histogram().count(), 0U);
}

TEST(Histogram, MergingEqualsAddingAllSamplesToOne) {
  Histogram fast;
  Histogram slow;
  Histogram both;
  for (int i = 1; i <= 1'000; ++i) {
    fast.add(nanoseconds(i));
    slow.add(nanoseconds(i * 1'000'000));
    both.add(nanoseconds(i));
    both.add(nanoseconds(i * 1'000'000));
  }
  fast.add(slow);
  EXPECT_EQ(fast.count(), both.count());
  EXPECT_EQ(fast.max(), both.max());
  for (const double q : {0.1, 0.5, 0.75, 0.99}) {
    EXPECT_EQ(fast.quantile(q), both.quantile(q));
  }
}

}  // namespace
}  // namespace parley::load
