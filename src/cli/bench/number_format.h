// Formats durations, counts and rates for the benchmark's output.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace parley::cli {

[[nodiscard]] double to_ms(std::chrono::nanoseconds duration);
// Formats a duration with three digits: "8.92 ms", "42.1 ms", "312 ms", "1.25 s".
[[nodiscard]] std::string format_duration(std::chrono::nanoseconds duration);
// Formats a count with thousands separators: "6,712".
[[nodiscard]] std::string format_count(std::uint64_t count);
// Like format_count(), but a rate below 100 gets one decimal place: "3.4".
[[nodiscard]] std::string format_rate(double per_s);

}  // namespace parley::cli
