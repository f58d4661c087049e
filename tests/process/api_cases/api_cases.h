// The API test cases. Each case is a list of steps, so that one suite can run the cases one by one, and
// another can run them in lock-step and restart all nodes between steps. Not thread-safe.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tests/process/api_cases/test_user.h"

namespace parley::testing {

struct Step {
  std::string name;
  std::function<void()> run;  // Reports failures through GoogleTest's assertions.
};

struct Case {
  std::string name;
  std::vector<Step> steps;
};

// `prefix` starts every account name, to keep the names unique in a cluster. It has at most 8 characters.
[[nodiscard]] std::vector<Case> account_cases(const CaseContext& context, const std::string& prefix);
[[nodiscard]] std::vector<Case> message_cases(const CaseContext& context, const std::string& prefix);
[[nodiscard]] Case team_case(const CaseContext& context, const std::string& prefix);
[[nodiscard]] std::vector<Case> activity_cases(const CaseContext& context, const std::string& prefix);
[[nodiscard]] std::vector<Case> all_cases(const CaseContext& context, const std::string& prefix);

}  // namespace parley::testing
