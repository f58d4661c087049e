#include "importer/archive/record_fields.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/parse_decimal.h"

namespace parley::importer {

std::vector<std::string> strings_member(const Json& object, const char* name) {
  std::vector<std::string> strings;
  for (const Json& value : list_member(object, name)) {
    if (value.is_string()) {
      strings.push_back(value.get<std::string>());
    }
  }
  return strings;
}

Status check_arrays(const Json& object, std::initializer_list<const char*> names) {
  for (const char* const name : names) {
    if (const Json& value = member(object, name); !value.is_null() && !value.is_array()) {
      return std::unexpected(fmt::format(R"("{}" must be a JSON array)", name));
    }
  }
  return {};
}

std::int64_t integer_member(const Json& object, const char* name) {
  if (const Json& value = member(object, name); value.is_number_integer()) {
    // Negative numbers give 0. So do numbers above INT64_MAX, which the conversion makes negative.
    return std::max<std::int64_t>(value.get<std::int64_t>(), 0);
  }
  const std::string text = text_member(object, name);
  // Tools that treat every number as a float write 12 as 12.0.
  return parse_digits(text.ends_with(".0") ? text.substr(0, text.size() - 2) : text).value_or(0);
}

std::string first_of(std::initializer_list<std::string> texts) {
  const auto* const found =
      std::ranges::find_if(texts, [](const std::string& text) { return !text.empty(); });
  return found == texts.end() ? "" : *found;
}

std::optional<std::int64_t> parse_digits(std::string_view text) {
  return text.starts_with('-') ? std::nullopt : base::parse_decimal<std::int64_t>(text);
}

}  // namespace parley::importer
