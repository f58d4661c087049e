#include "args/value_parsers.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "base/text/ascii_case.h"
#include "base/text/trim_and_split.h"

namespace parley::args {

ValueParser flag_into(bool& into) {
  return [&into](const std::string& value) {
    into = value == "true";
    return ParseStatus();
  };
}

ValueParser text_into(std::string& into) {
  return [&into](const std::string& value) {
    into = value;
    return ParseStatus();
  };
}

ValueParser path_into(std::string& into) {
  return [&into](const std::string& value) {
    into = value;
    return value.empty() ? std::unexpected("the path is empty") : ParseStatus();
  };
}

ValueParser choice_into(std::string& into, std::vector<std::string> choices) {
  return [&into, accepted = std::move(choices)](const std::string& value) -> ParseStatus {
    if (std::ranges::find(accepted, value) == accepted.end()) {
      return std::unexpected(fmt::format("\"{}\" is not one of {}", value, fmt::join(accepted, ", ")));
    }
    into = value;
    return {};
  };
}

ValueParser words_into(std::vector<std::string>& into) {
  return [&into](const std::string& value) {
    into.push_back(value);
    return ParseStatus();
  };
}

ValueParser list_of(ValueParser parse_item) {
  return [parse = std::move(parse_item)](const std::string& value) -> ParseStatus {
    const auto items = base::split_list(value);
    for (const std::string_view item : items.empty() ? std::vector<std::string_view>{""} : items) {
      if (ParseStatus status = parse(std::string(item)); !status) {
        return status;
      }
    }
    return {};
  };
}

ValueParser number_into(double& into, double min, double max) {
  return [&into, min, max](const std::string& value) -> ParseStatus {
    const std::string_view text = base::trimmed(value);
    double number = 0;
    const auto [end, errc] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (errc != std::errc() || end != text.data() + text.size() || !std::isfinite(number) || number < min ||
        number > max) {
      return std::unexpected(fmt::format("\"{}\" is not a number from {} to {}", value, min, max));
    }
    into = number;
    return {};
  };
}

ValueParser size_into(std::optional<std::uint64_t>& into_bytes) {
  return [&into_bytes](const std::string& value) -> ParseStatus {
    const std::string_view text = base::trimmed(value);
    double number = -1;
    const char* const end = std::from_chars(text.begin(), text.end(), number, std::chars_format::fixed).ptr;
    std::string unit = base::to_lower_ascii(base::trimmed({end, text.end()}));
    const std::size_t power = std::string_view("kmgt").find(unit[0]) + 1;
    unit.erase(0, power == 0 ? 0 : 1);
    const bool is_binary = power != 0 && unit == "ib";
    number *= std::pow(is_binary ? 1'024.0 : 1'000.0, static_cast<double>(power));
    if (number >= 0 && number < 1e18 && (unit.empty() || unit == "b" || is_binary)) {
      into_bytes = std::llround(number);
      return {};
    }
    return std::unexpected("\"" + value + "\" is not a size such as 200MB or 1.5GB");
  };
}

std::expected<std::uint64_t, std::string> parse_whole_number(std::string_view value, std::int64_t min) {
  const std::string_view text = base::trimmed(value);
  std::int64_t number = 0;
  const auto [end, errc] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (errc == std::errc::result_out_of_range && end == text.data() + text.size() && text.front() != '-') {
    return std::unexpected(fmt::format("{} is too large", text));
  }
  if (errc != std::errc() || number < min || text != std::to_string(number)) {
    return std::unexpected(fmt::format("\"{}\" is not a whole number of at least {}", value, min));
  }
  return static_cast<std::uint64_t>(number);
}

ValueParser whole_number(std::uint64_t min, std::uint64_t max, std::function<void(std::uint64_t)> store) {
  return [min, max, on_number = std::move(store)](const std::string& value) -> ParseStatus {
    const auto number = parse_whole_number(value, static_cast<std::int64_t>(min));
    if (number && *number <= max) {
      on_number(*number);
      return {};
    }
    const bool has_maximum = std::cmp_less(max, std::numeric_limits<std::int64_t>::max());
    return std::unexpected(has_maximum
                               ? fmt::format("\"{}\" is not a whole number from {} to {}", value, min, max)
                               : number.error());
  };
}

ValueParser count_into(std::uint64_t& into) { return integer_into(into, 1); }

}  // namespace parley::args
