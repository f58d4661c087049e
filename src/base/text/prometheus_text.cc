#include "base/text/prometheus_text.h"

#include <algorithm>
#include <charconv>

namespace parley::base {
namespace {

// Returns the rest of the first line that starts with `name` followed by `separator`, or an empty view.
std::string_view after_metric_name(std::string_view text, std::string_view name, char separator) {
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.starts_with(name) && line.substr(name.size()).starts_with(separator)) {
      return line.substr(name.size() + 1);
    }
  }
  return {};
}

}  // namespace

std::optional<double> find_metric(std::string_view text, std::string_view name) {
  const std::string_view value = after_metric_name(text, name, ' ');
  double number = 0;
  const auto [end, errc] = std::from_chars(value.data(), value.data() + value.size(), number);
  return errc == std::errc() ? std::optional(number) : std::nullopt;
}

std::string find_metric_label(std::string_view text, std::string_view name) {
  const std::string_view labels = after_metric_name(text, name, '{');
  const auto quote = labels.find('"');
  if (quote == std::string_view::npos) {
    return {};
  }
  const std::string_view value = labels.substr(quote + 1);
  return std::string(value.substr(0, value.find('"')));
}

bool has_labelled_metric(std::string_view text, std::string_view name) {
  return !after_metric_name(text, name, '{').empty();
}

}  // namespace parley::base
