#include "webhooks/slack/json_fields.h"

namespace parley::webhooks {

const Json& member(const Json& object, const char* name) {
  static const Json kNull;
  // With a string_view, the lookup computes the name's length once instead of in every comparison.
  const auto found = object.find(std::string_view(name));
  return found == object.end() ? kNull : *found;
}

std::string text_member(const Json& object, const char* name) {
  const Json& value = member(object, name);
  if (value.is_string()) {
    return value.get<std::string>();
  }
  return value.is_number() || value.is_boolean() ? value.dump() : "";
}

bool flag_member(const Json& object, const char* name, bool if_absent) {
  const std::string text = text_member(object, name);
  return text.empty() ? if_absent : text == "true" || text == "1";
}

std::span<const Json> list_member(const Json& object, const char* name) {
  const Json& value = member(object, name);
  return value.is_array() ? value.get_ref<const Json::array_t&>() : std::span<const Json>();
}

}  // namespace parley::webhooks
