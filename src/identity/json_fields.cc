#include "identity/json_fields.h"

#include <algorithm>

namespace parley::identity {

std::optional<Json> parse_json_object(std::string_view text) {
  constexpr int kMaxDepth = 32;
  bool is_too_deep = false;
  const auto limit_depth = [&](int depth, Json::parse_event_t, const Json&) {
    is_too_deep = is_too_deep || depth > kMaxDepth;
    return true;
  };
  Json value = Json::parse(text, limit_depth, /*allow_exceptions=*/false);
  if (is_too_deep || !value.is_object()) {
    return std::nullopt;
  }
  return std::make_optional(std::move(value));
}

const Json& member(const Json& object, std::string_view name) {
  static const Json kNull;
  const auto found = object.find(name);
  return found == object.end() ? kNull : *found;
}

std::string text_member(const Json& object, std::string_view name) {
  const Json& value = member(object, name);
  return value.is_string() ? value.get<std::string>() : std::string();
}

bool includes_text(const Json& value, std::string_view text) {
  const auto matches = [&](const Json& item) {
    return item.is_string() && item.get_ref<const std::string&>() == text;
  };
  return value.is_array() ? std::ranges::any_of(value, matches) : matches(value);
}

}  // namespace parley::identity
