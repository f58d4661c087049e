// Converts structs to and from JSON text. A struct takes part by listing its fields, in its own namespace:
//
//   struct Greeting { std::string text; int count = 0; };
//   PARLEY_LAB_JSON(Greeting, text, count)
//
// A field can be a bool, an integer, a string, an id, an enum that BOOST_DESCRIBE_ENUM lists, another such
// struct, or an optional, vector or variant of these. A variant names its alternative in the field "type".
//
// Reading is strict, because the text may come from the network: every field must be present, and must have
// the right type and range. This header does not include the JSON parser, which is slow to compile.
#pragma once

#include <algorithm>
#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>
#include <boost/describe/enum_from_string.hpp>
#include <boost/describe/enum_to_string.hpp>
#include <boost/describe/members.hpp>
#include <boost/mp11/algorithm.hpp>
#include <cstdint>
#include <functional>
#include <limits>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "base/payload.h"
#include "base/strong_id.h"
#include "lab/chat/requests.h"

#define PARLEY_LAB_JSON(Type, ...)               \
  BOOST_DESCRIBE_STRUCT(Type, (), (__VA_ARGS__)) \
  [[maybe_unused]] constexpr std::string_view json_type_name(std::type_identity<Type>) { return #Type; }

namespace parley::lab {

// Thrown for text or a message that does not have the expected form. what() names the cause.
class MalformedInput : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

namespace typed_json {

// The largest integer that every JSON reader represents exactly. Larger integers are rejected as malformed
// input. This maximum is far below the limit of 64 bits, so a 64-bit counter that was read from JSON cannot
// overflow when it is incremented.
inline constexpr std::int64_t kMaxInteger = (std::int64_t{1} << 53) - 1;

// A view of a parsed value. Each accessor throws MalformedInput if the value has another type.
class Value {
 public:
  Value(const nlohmann::json& json, const char* field_name) : json_(&json), field_name_(field_name) {}

  [[nodiscard]] bool is_null() const;
  [[nodiscard]] bool boolean() const;
  [[nodiscard]] std::int64_t integer(std::int64_t min, std::int64_t max) const;
  [[nodiscard]] const std::string& text() const;
  [[nodiscard]] std::vector<Value> elements() const;
  [[nodiscard]] Value field(const char* name) const;
  [[noreturn]] void reject(std::string_view problem) const;

 private:
  const nlohmann::json* json_;
  // The name of the field that holds this value, for error messages. Null if the value is the whole document.
  const char* field_name_;
};

// Parses `text` and passes the document to `read`.
void parse_document(std::string_view text, const std::function<void(Value)>& read);
// Appends a JSON string. Bytes that are not UTF-8 become U+FFFD.
void write_string(std::string& out, std::string_view text);

template <typename T, template <typename...> typename Template>
inline constexpr bool kIsInstanceOf = false;
template <template <typename...> typename Template, typename... Arguments>
inline constexpr bool kIsInstanceOf<Template<Arguments...>, Template> = true;

template <typename T>
using Fields = boost::describe::describe_members<T, boost::describe::mod_public>;

template <typename T>
constexpr std::string_view type_name() {
  return json_type_name(std::type_identity<T>());
}

// Makes `variant` hold the alternative with this type name. Returns false if there is no such alternative.
template <typename... Alternatives>
bool select_alternative(std::variant<Alternatives...>& variant, std::string_view name) {
  return ((name == type_name<Alternatives>() && (variant.template emplace<Alternatives>(), true)) || ...);
}

template <typename T>
void write(std::string& out, const T& value);

// Appends the fields and the closing brace to an object that has been opened.
template <typename T>
void finish_object(std::string& out, const T& value) {
  boost::mp11::mp_for_each<Fields<T>>([&](auto field) {
    out.append(out.back() == '{' ? "\"" : ",\"").append(field.name).append("\":");
    typed_json::write(out, value.*field.pointer);
  });
  out += '}';
}

template <typename T>
void write(std::string& out, const T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    out += value ? "true" : "false";
  } else if constexpr (std::is_integral_v<T>) {
    out += std::to_string(value);
  } else if constexpr (std::is_enum_v<T>) {
    write_string(out, boost::describe::enum_to_string(value, ""));
  } else if constexpr (std::is_same_v<T, std::string>) {
    write_string(out, value);
  } else if constexpr (std::is_same_v<T, MessageId>) {
    write_string(out, value.text);
  } else if constexpr (std::is_same_v<T, base::Payload>) {
    write_string(out, value.view());
  } else if constexpr (kIsInstanceOf<T, base::StrongId>) {
    typed_json::write(out, value.value());
  } else if constexpr (kIsInstanceOf<T, std::optional>) {
    if (value) {
      return typed_json::write(out, *value);
    }
    out += "null";
  } else if constexpr (kIsInstanceOf<T, std::vector>) {
    out += '[';
    for (const auto& element : value) {
      if (&element != value.data()) {
        out += ',';
      }
      typed_json::write(out, element);
    }
    out += ']';
  } else if constexpr (kIsInstanceOf<T, std::variant>) {
    std::visit(
        [&]<typename Alternative>(const Alternative& alternative) {
          out.append(R"({"type":")").append(type_name<Alternative>()).append("\"");
          finish_object(out, alternative);
        },
        value);
  } else {
    out += '{';
    finish_object(out, value);
  }
}

template <typename T>
void read(Value json, T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    value = json.boolean();
  } else if constexpr (std::is_integral_v<T>) {
    constexpr auto max =
        static_cast<std::int64_t>(std::min<std::uint64_t>(std::numeric_limits<T>::max(), kMaxInteger));
    value = static_cast<T>(json.integer(std::is_signed_v<T> ? -max : 0, max));
  } else if constexpr (std::is_enum_v<T>) {
    if (!boost::describe::enum_from_string(json.text().c_str(), value)) {
      json.reject("has an unknown value");
    }
  } else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, MessageId> ||
                       std::is_same_v<T, base::Payload>) {
    value = T{json.text()};
  } else if constexpr (kIsInstanceOf<T, base::StrongId>) {
    typename T::rep number = 0;
    typed_json::read(json, number);
    value = T(number);
  } else if constexpr (kIsInstanceOf<T, std::optional>) {
    if (!json.is_null()) {
      typed_json::read(json, value.emplace());
    }
  } else if constexpr (kIsInstanceOf<T, std::vector>) {
    for (const Value element : json.elements()) {
      typed_json::read(element, value.emplace_back());
    }
  } else if constexpr (kIsInstanceOf<T, std::variant>) {
    const Value type = json.field("type");
    if (!select_alternative(value, type.text())) {
      type.reject("has an unknown value");
    }
    std::visit([&](auto& alternative) { typed_json::read(json, alternative); }, value);
  } else {
    boost::mp11::mp_for_each<Fields<T>>(
        [&](auto field) { typed_json::read(json.field(field.name), value.*field.pointer); });
  }
}

template <typename T>
[[nodiscard]] std::string format(const T& value) {
  std::string text;
  typed_json::write(text, value);
  return text;
}

// Throws MalformedInput if the text does not describe a T.
template <typename T>
[[nodiscard]] T parse(std::string_view text) {
  T value{};
  // The simpler protocols send many heartbeats, which have no fields and need no parser.
  if (std::is_empty_v<T> && text == "{}") {
    return value;
  }
  parse_document(text, [&](Value json) { typed_json::read(json, value); });
  return value;
}

}  // namespace typed_json
}  // namespace parley::lab
