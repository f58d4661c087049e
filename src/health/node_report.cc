#include "health/node_report.h"

#include <algorithm>

namespace parley::health {

std::string describe_problems(const NodeReport& report) {
  std::string line;
  for (const std::string& problem : report.problems) {
    const auto adds_cause = [&problem](const std::string& other) {
      return other.starts_with(problem + ": ");
    };
    if (std::ranges::none_of(report.problems, adds_cause)) {
      line += (line.empty() ? "" : "; ") + problem;
    }
  }
  return line;
}

}  // namespace parley::health
