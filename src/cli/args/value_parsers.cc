#include "cli/args/value_parsers.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "base/net/address.h"
#include "base/net/web_address.h"
#include "base/request_id.h"
#include "base/text/ascii_case.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/args/input_validation.h"

namespace parley::cli {
namespace {

// Accepts a comma-separated list. `parse` validates each item, and the item is stored as text.
template <class Parse>
ValueParser list_into(std::vector<std::string>& into, const Parse& parse) {
  return args::list_of([&into, parse](const std::string& item) -> ParseStatus {
    if (const auto parsed = parse(item); !parsed) {
      return std::unexpected(parsed.error());
    }
    into.push_back(item);
    return {};
  });
}

std::string trimmed_in_lower_case(std::string_view value) {
  return base::to_lower_ascii(base::trimmed(value));
}

}  // namespace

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

ValueParser checked_names_into(std::vector<std::string>& into) {
  return [&into](const std::string& value) -> ParseStatus {
    for (const std::string_view name : base::split_list(value)) {
      if (ParseStatus parsed = checked_name_into(into.emplace_back())(std::string(name)); !parsed) {
        return parsed;
      }
    }
    return {};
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
    into = base::escape_invalid_utf8(link.substr(link.rfind('/') + 1));
    return into.empty() ? std::unexpected("the link is empty") : ParseStatus();
  };
}

ValueParser line_into(std::optional<std::string>& into) {
  return [&into](const std::string& value) -> ParseStatus {
    into = into ? *into + " " + value : value;
    return base::is_utf8(value) ? ParseStatus() : std::unexpected("the text is not UTF-8");
  };
}

ValueParser id_into(std::uint64_t& into) {
  return [&into](const std::string& value) -> ParseStatus {
    std::vector<std::uint64_t> ids;
    if (ParseStatus parsed = ids_into(ids)(value); !parsed || ids.size() != 1) {
      return parsed ? std::unexpected("expected exactly one id") : parsed;
    }
    into = ids.front();
    return {};
  };
}

ValueParser position_into(std::optional<std::uint64_t>& into) {
  return args::whole_number(0, UINT64_MAX, [&into](std::uint64_t position) { into = position; });
}

ValueParser hours_into(std::optional<std::uint32_t>& into, std::uint32_t min, std::uint32_t max) {
  return [&into, min, max](const std::string& value) -> ParseStatus {
    const auto store = [&into](std::uint64_t hours) { into = static_cast<std::uint32_t>(hours); };
    if (args::whole_number(min, max, store)(min == 0 && value == "off" ? "0" : value)) {
      return {};
    }
    return std::unexpected(fmt::format("expected a whole number of hours from {} to {}{}, but got \"{}\"",
                                       std::max(min, 1U), max, min == 0 ? ", or off for no limit" : "",
                                       value));
  };
}

ValueParser ids_into(std::vector<std::uint64_t>& into) {
  return [&into](const std::string& value) -> ParseStatus {
    // Accept ids pasted from the text output ([7]) or from JSON ("7"). One argument may hold several ids if
    // it comes from another program's output.
    std::string text = value;
    constexpr std::string_view kLinkRoute = "#/message/";
    if (const std::size_t route = text.find(kLinkRoute); route != std::string::npos) {
      // A link copied from an email or a chat may end with a closing bracket or punctuation.
      text.erase(0, route + kLinkRoute.size());
      text.erase(text.find_last_not_of(" \t\r\n/>).,") + 1);
    }
    std::ranges::replace_if(text, [](char c) { return std::string_view(" \t\r\n\"[]").contains(c); }, ',');
    const auto items = base::split_list(text);
    for (const std::string_view item : items.empty() ? std::vector<std::string_view>{value} : items) {
      const auto id = args::parse_whole_number(item, 1);
      if (!id) {
        return std::unexpected(id.error());
      }
      into.push_back(*id);
    }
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

ValueParser https_url_into(std::optional<std::string>& into) {
  return [&into](const std::string& value) -> ParseStatus {
    // The errors do not quote the URL, because it may contain a secret.
    if (!base::is_utf8(value)) {
      return std::unexpected("the URL is not UTF-8");
    }
    if (!trimmed_in_lower_case(value).starts_with("https://")) {
      return std::unexpected("the URL must begin with https://");
    }
    into = std::string(base::trimmed(value));
    return {};
  };
}

ValueParser slash_command_name_into(std::string& into) {
  return [&into](const std::string& value) -> ParseStatus {
    constexpr std::size_t kMaxChars = 32;
    into = trimmed_in_lower_case(value);
    into.erase(0, into.starts_with('/') ? 1 : 0);
    const bool begins_with_letter = !into.empty() && into.front() >= 'a' && into.front() <= 'z';
    if (!begins_with_letter || into.size() > kMaxChars ||
        into.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") != std::string::npos) {
      return std::unexpected(fmt::format(
          "a command's name must begin with a letter, and have up to {} characters from a-z 0-9 _ -",
          kMaxChars));
    }
    return {};
  };
}

ValueParser send_rate_into(std::optional<SendRate>& into) {
  return [&into](const std::string& value) -> ParseStatus {
    constexpr std::uint32_t kMaxRate = 1'000'000;
    SendRate rate;
    if (trimmed_in_lower_case(value) != "off") {
      const std::size_t slash = value.find('/');
      const std::string per_minute = value.substr(0, slash);
      const std::string burst = slash == std::string::npos ? per_minute : value.substr(slash + 1);
      if (!integer_into(rate.per_minute, 1, kMaxRate)(per_minute) ||
          !integer_into(rate.burst, 1, kMaxRate)(burst)) {
        return std::unexpected(
            fmt::format("\"{}\" is not a rate limit; use N, N/BURST or off, with whole numbers from 1 to {}",
                        value, kMaxRate));
      }
    }
    into = rate;
    return {};
  };
}

}  // namespace parley::cli
