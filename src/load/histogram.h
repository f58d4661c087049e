// Histogram records durations and estimates their quantiles to within 1%. It has 128 buckets for each power
// of two, so its size does not depend on the number of samples. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

namespace parley::load {

class Histogram {
 public:
  void add(std::chrono::nanoseconds duration);
  void add(const Histogram& other);

  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] std::chrono::nanoseconds max() const { return max_; }  // Exact, unlike the quantiles.
  // `q` ranges from 0 to 1. Returns zero if the histogram is empty.
  [[nodiscard]] std::chrono::nanoseconds quantile(double q) const;
  [[nodiscard]] double quantile_ms(double q) const;

 private:
  std::vector<std::uint64_t> counts_;  // Indexed by bucket. Grows to the highest bucket in use.
  std::uint64_t count_ = 0;
  std::chrono::nanoseconds max_{0};
};

}  // namespace parley::load
