#include "backup_repository/retention.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include "backup_repository/store/text.h"
#include "base/text/ascii_case.h"
#include "base/text/parse_decimal.h"
#include "base/text/trim_and_split.h"

namespace parley::backup_repository {
namespace {

constexpr std::int64_t kSecondsPerDay = 86'400;

std::chrono::year_month_day date_of(std::int64_t unix_s) {
  return std::chrono::sys_days(std::chrono::days(unix_s / kSecondsPerDay));
}

struct RetentionRule {
  std::string_view name;
  unsigned RetentionPolicy::* count;
  // Returns a number that is the same for all times in one period.
  std::int64_t (*period_of)(std::int64_t unix_s);
};

constexpr std::array<RetentionRule, 6> kRetentionRules{{
    {"recent", &RetentionPolicy::recent, nullptr},  // Every backup is a period of its own.
    {"hourly", &RetentionPolicy::hourly, [](std::int64_t unix_s) { return unix_s / 3'600; }},
    {"daily", &RetentionPolicy::daily, [](std::int64_t unix_s) { return unix_s / kSecondsPerDay; }},
    // Day 0 was a Thursday, three days after the start of its week.
    {"weekly", &RetentionPolicy::weekly,
     [](std::int64_t unix_s) { return ((unix_s / kSecondsPerDay) + 3) / 7; }},
    {"monthly", &RetentionPolicy::monthly,
     [](std::int64_t unix_s) {
       const auto date = date_of(unix_s);
       return (std::int64_t{static_cast<int>(date.year())} * 12) + static_cast<unsigned>(date.month());
     }},
    {"yearly", &RetentionPolicy::yearly,
     [](std::int64_t unix_s) { return std::int64_t{static_cast<int>(date_of(unix_s).year())}; }},
}};

}  // namespace

std::expected<RetentionPolicy, std::string> parse_retention_policy(std::string_view text) {
  constexpr unsigned kMaxCount = 1'000;
  const std::string lower = base::to_lower_ascii(base::trimmed(text));
  std::vector<std::string_view> words = split_at(" \t,;=:", lower);
  if (words.size() == 1) {
    words.emplace_back("recent");
  }
  const auto malformed = [] {
    return std::unexpected(
        "expected counts such as recent=3,daily=7,weekly=4,monthly=6; hourly and yearly are also allowed");
  };
  if (words.size() % 2 != 0) {
    return malformed();
  }
  RetentionPolicy policy{.recent = 0, .daily = 0, .weekly = 0, .monthly = 0};
  const RetentionPolicy keeps_nothing = policy;
  for (std::size_t i = 0; i < words.size(); i += 2) {
    const bool is_count_first = base::parse_decimal<std::uint64_t>(words[i]).has_value();
    const auto count = base::parse_decimal<std::uint64_t>(words[is_count_first ? i : i + 1]);
    const std::string_view name = words[is_count_first ? i + 1 : i];
    const auto rule =
        std::ranges::find(kRetentionRules, name == "last" ? "recent" : name, &RetentionRule::name);
    if (!count || rule == kRetentionRules.end()) {
      return malformed();
    }
    if (*count > kMaxCount || policy.*rule->count != 0) {
      return std::unexpected(std::string(rule->name) + " must be given once, with a count of at most 1000");
    }
    policy.*rule->count = static_cast<unsigned>(*count);
  }
  if (policy == keeps_nothing) {
    return std::unexpected("at least one count must be above 0");
  }
  return policy;
}

std::vector<bool> select_kept(const RetentionPolicy& policy, std::span<const std::int64_t> created_unix_s) {
  std::vector<bool> is_kept(created_unix_s.size());
  for (const RetentionRule& rule : kRetentionRules) {
    unsigned periods_left = policy.*rule.count;
    std::optional<std::int64_t> previous_period;
    for (std::size_t i = 0; i < created_unix_s.size() && periods_left > 0; ++i) {
      const auto period = rule.period_of ? rule.period_of(created_unix_s[i]) : static_cast<std::int64_t>(i);
      if (std::exchange(previous_period, period) != period) {
        is_kept[i] = true;
        --periods_left;
      }
    }
  }
  if (!is_kept.empty()) {
    is_kept.front() = true;
  }
  return is_kept;
}

}  // namespace parley::backup_repository
