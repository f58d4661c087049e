#include "load/histogram.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>

namespace parley::load {
namespace {

constexpr unsigned kBucketBits = 7;
constexpr std::size_t kBucketsPerDoubling = std::size_t{1} << kBucketBits;

// Below 256 ns, each bucket is 1 ns wide. Above that, the width doubles with each power of two.
std::size_t bucket_of(std::uint64_t duration_ns) {
  const auto bits = static_cast<unsigned>(std::bit_width(duration_ns));
  const unsigned width_bits = bits > kBucketBits + 1 ? bits - kBucketBits - 1 : 0;
  return width_bits * kBucketsPerDoubling + (duration_ns >> width_bits);
}

std::uint64_t bucket_midpoint(std::size_t bucket) {
  if (bucket < 2 * kBucketsPerDoubling) {
    return bucket;
  }
  const std::size_t width_bits = bucket / kBucketsPerDoubling - 1;
  const std::uint64_t first = bucket - width_bits * kBucketsPerDoubling;
  return (first << width_bits) + (std::uint64_t{1} << (width_bits - 1));
}

}  // namespace

void Histogram::add(std::chrono::nanoseconds duration) {
  duration = std::max(duration, std::chrono::nanoseconds::zero());
  const std::size_t bucket = bucket_of(static_cast<std::uint64_t>(duration.count()));
  if (bucket >= counts_.size()) {
    counts_.resize(bucket + 1);
  }
  ++counts_[bucket];
  ++count_;
  max_ = std::max(max_, duration);
}

void Histogram::add(const Histogram& other) {
  counts_.resize(std::max(counts_.size(), other.counts_.size()));
  for (std::size_t bucket = 0; bucket < other.counts_.size(); ++bucket) {
    counts_[bucket] += other.counts_[bucket];
  }
  count_ += other.count_;
  max_ = std::max(max_, other.max_);
}

std::chrono::nanoseconds Histogram::quantile(double q) const {
  if (count_ == 0) {
    return {};
  }
  // Use the nearest-rank method: find the smallest sample that is at least as large as a fraction `q` of all
  // samples.
  const double share = std::ceil(q * static_cast<double>(count_));
  const std::uint64_t rank = std::clamp<std::uint64_t>(static_cast<std::uint64_t>(share), 1, count_) - 1;
  if (rank + 1 == count_) {
    return max_;
  }
  std::size_t bucket = 0;
  for (std::uint64_t before = counts_[0]; before <= rank; before += counts_[bucket]) {
    ++bucket;
  }
  return std::min(max_, std::chrono::nanoseconds(bucket_midpoint(bucket)));
}

double Histogram::quantile_ms(double q) const {
  return std::chrono::duration<double, std::milli>(quantile(q)).count();
}

}  // namespace parley::load
