#include "cli/bench/number_format.h"

#include <fmt/format.h>

#include <cmath>

namespace parley::cli {
namespace {

// Formats `value` with three significant digits. The thresholds allow for rounding: 9.996 must become "10.0"
// and not "10.00".
std::string format_three_digits(double value) {
  const int decimals = value < 9.995 ? 2 : value < 99.95 ? 1 : 0;
  return fmt::format("{:.{}f}", value, decimals);
}

}  // namespace

double to_ms(std::chrono::nanoseconds duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

std::string format_duration(std::chrono::nanoseconds duration) {
  const double ms = to_ms(duration);
  return ms < 999.5 ? format_three_digits(ms) + " ms" : format_three_digits(ms / 1000) + " s";
}

std::string format_count(std::uint64_t count) {
  std::string text = std::to_string(count);
  for (std::size_t end = text.size(); end > 3; end -= 3) {
    text.insert(end - 3, ",");
  }
  return text;
}

std::string format_rate(double per_s) {
  return per_s > 0 && per_s < 99.95 ? fmt::format("{:.1f}", per_s)
                                    : format_count(static_cast<std::uint64_t>(std::llround(per_s)));
}

}  // namespace parley::cli
