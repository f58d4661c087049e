#include "cli/args/value_parsers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <string_view>

#include "base/net/address.h"
#include "base/net/web_address.h"
#include "base/request_id.h"
#include "base/text/trim_and_split.h"
#include "cli/args/input_validation.h"
#include "cli/terminal/terminal_escaping.h"

namespace parley::cli {
namespace {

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

// Stores a parsed value in `into`, or returns the parse error.
template <class Value, class Into>
ParseStatus store_or_fail(std::expected<Value, std::string> value, Into& into) {
  if (!value) {
    return std::unexpected(std::move(value).error());
  }
  into = *std::move(value);
  return {};
}

// Accepts a comma-separated list. `parse` validates each item, and the item is stored as text.
template <class Parse>
ValueParser list_into(std::vector<std::string>& into, const Parse& parse) {
  return [&into, parse](const std::string& value) -> ParseStatus {
    const auto items = base::split_list(value);
    for (const std::string_view item : items.empty() ? std::vector<std::string_view>{""} : items) {
      if (const auto parsed = parse(item); !parsed) {
        return std::unexpected(parsed.error());
      }
      into.emplace_back(item);
    }
    return {};
  };
}

}  // namespace

ValueParser flag_into(bool& into) {
  return [&into](const std::string& value) {
    into = value == "true";
    return ParseStatus();
  };
}

ValueParser path_into(std::string& into) {
  return [&into](const std::string& value) {
    into = value;
    return value.empty() ? std::unexpected("the path is empty") : ParseStatus();
  };
}

ValueParser text_into(std::string& into) {
  return [&into](const std::string& value) {
    into = value;
    return ParseStatus();
  };
}

ValueParser name_into(std::string& into) {
  return [&into](const std::string& value) {
    into = base::trimmed(value);
    return ParseStatus();
  };
}

ValueParser checked_name_into(std::string& into) {
  return [&into](const std::string& value) -> ParseStatus {
    into = base::trimmed(value);
    into.erase(0, into.starts_with('@') ? 1 : 0);
    const auto valid = check_name(into);
    return valid ? ParseStatus() : std::unexpected(valid.error().message);
  };
}

ValueParser link_code_into(std::string& into, LinkKind kind) {
  return [&into, kind](const std::string& value) -> ParseStatus {
    if (value.contains(kind == LinkKind::reset ? "#/invite/" : "#/reset/")) {
      return std::unexpected(kind == LinkKind::reset
                                 ? "this is an invitation link; use it with parley register NAME --invitation"
                                 : "this is a password reset link; use it with parley reset-password");
    }
    // A link copied from an email or a chat may end with a closing bracket or punctuation.
    const std::string link = value.substr(0, value.find_last_not_of(" \t\r\n/>).,") + 1);
    into = escape_invalid_utf8(link.substr(link.rfind('/') + 1));
    return into.empty() ? std::unexpected("the link is empty") : ParseStatus();
  };
}

ValueParser line_into(std::optional<std::string>& into) {
  return [&into](const std::string& value) -> ParseStatus {
    into = into ? *into + " " + value : value;
    return is_utf8(value) ? ParseStatus() : std::unexpected("the text is not UTF-8");
  };
}

ValueParser id_into(std::uint64_t& into) {
  return [&into](const std::string& value) -> ParseStatus {
    std::vector<std::uint64_t> ids;
    if (ParseStatus parsed = ids_into(ids)(value); !parsed || ids.size() != 1) {
      return parsed ? std::unexpected("expected exactly one message id") : parsed;
    }
    into = ids.front();
    return {};
  };
}

ValueParser words_into(std::vector<std::string>& into) {
  return [&into](const std::string& value) {
    into.push_back(value);
    return ParseStatus();
  };
}

ValueParser count_into(std::uint64_t& into) {
  return [&into](const std::string& value) { return store_or_fail(parse_whole_number(value, 1), into); };
}

ValueParser count_up_to(std::uint64_t& into, std::uint64_t max) {
  return [&into, max](const std::string& value) -> ParseStatus {
    const auto number = parse_whole_number(value, 1);
    if (!number || *number > max) {
      return std::unexpected(fmt::format("\"{}\" is not a whole number from 1 to {}", value, max));
    }
    into = *number;
    return {};
  };
}

ValueParser position_into(std::optional<std::uint64_t>& into) {
  return [&into](const std::string& value) { return store_or_fail(parse_whole_number(value, 0), into); };
}

ValueParser ids_into(std::vector<std::uint64_t>& into) {
  return [&into](const std::string& value) -> ParseStatus {
    // Accept ids pasted from the text output ([7]) or from JSON ("7"). One argument may hold several ids if
    // it comes from another program's output.
    std::string text = value;
    std::ranges::replace_if(text, [](char c) { return std::string_view(" \t\r\n\"[]").contains(c); }, ',');
    const auto items = base::split_list(text);
    for (const std::string_view item : items.empty() ? std::vector<std::string_view>{value} : items) {
      const auto id = parse_whole_number(item, 1);
      if (!id) {
        return std::unexpected(id.error());
      }
      into.push_back(*id);
    }
    return {};
  };
}

ValueParser size_into(std::optional<std::uint64_t>& into_bytes) {
  return [&into_bytes](const std::string& value) -> ParseStatus {
    const std::string_view text = base::trimmed(value);
    double number = -1;
    const char* const end = std::from_chars(text.begin(), text.end(), number, std::chars_format::fixed).ptr;
    std::string unit(base::trimmed({end, text.end()}));
    std::ranges::transform(unit, unit.begin(),
                           [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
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

ValueParser addresses_into(std::vector<std::string>& into) {
  return list_into(into, [](std::string_view item) { return base::parse_address(item); });
}

ValueParser web_addresses_into(std::vector<std::string>& into) {
  return list_into(into, [](std::string_view item) { return base::parse_web_address(item); });
}

ValueParser request_id_into(std::string& into) {
  return [&into](const std::string& value) -> ParseStatus {
    if (const auto id = base::parse_request_id(value); !id) {
      return std::unexpected(id.error());
    }
    into = value;
    return {};
  };
}

}  // namespace parley::cli
