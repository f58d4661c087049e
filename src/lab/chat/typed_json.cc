#include "lab/chat/typed_json.h"

#include <fmt/core.h>

#include <nlohmann/json.hpp>
#include <utility>

namespace parley::lab::typed_json {

bool Value::is_null() const { return json_->is_null(); }

bool Value::boolean() const {
  if (!json_->is_boolean()) {
    reject("must be true or false");
  }
  return json_->get<bool>();
}

std::int64_t Value::integer(std::int64_t min, std::int64_t max) const {
  const auto is_in_range = [&](auto number) {
    return std::cmp_greater_equal(number, min) && std::cmp_less_equal(number, max);
  };
  const bool is_valid = json_->is_number_unsigned()
                            ? is_in_range(json_->get<std::uint64_t>())
                            : json_->is_number_integer() && is_in_range(json_->get<std::int64_t>());
  if (!is_valid) {
    reject(fmt::format("must be an integer from {} to {}", min, max));
  }
  return json_->get<std::int64_t>();
}

const std::string& Value::text() const {
  if (!json_->is_string()) {
    reject("must be a string");
  }
  return json_->get_ref<const std::string&>();
}

std::vector<Value> Value::elements() const {
  if (!json_->is_array()) {
    reject("must be an array");
  }
  std::vector<Value> elements;
  for (const nlohmann::json& element : *json_) {
    elements.emplace_back(element, field_name_);
  }
  return elements;
}

Value Value::field(const char* name) const {
  if (!json_->is_object()) {
    reject("must be an object");
  }
  const auto found = json_->find(std::string_view(name));
  if (found == json_->end()) {
    throw MalformedInput(fmt::format("The field \"{}\" is missing.", name));
  }
  return {*found, name};
}

void Value::reject(std::string_view problem) const {
  if (field_name_ == nullptr) {
    throw MalformedInput(fmt::format("The JSON text {}.", problem));
  }
  throw MalformedInput(fmt::format("The field \"{}\" {}.", field_name_, problem));
}

void parse_document(std::string_view text, const std::function<void(Value)>& read) {
  const auto document = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (document.is_discarded()) {
    throw MalformedInput("The text is not valid JSON.");
  }
  read(Value(document, nullptr));
}

void write_string(std::string& out, std::string_view text) {
  const auto needs_no_escape = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  if (std::ranges::all_of(text, needs_no_escape)) {
    out.append("\"").append(text).append("\"");
  } else {
    out += nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  }
}

}  // namespace parley::lab::typed_json
