// Lenient access to the members of a JSON object in an export. Exporters omit members or write null for them,
// so a missing member counts as empty. Thread-safe.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "importer/model/result.h"
#include "webhooks/slack/json_fields.h"

namespace parley::importer {

using webhooks::flag_member;
using webhooks::Json;
using webhooks::list_member;
using webhooks::member;
using webhooks::text_member;

// Returns the strings in the array `name`. A missing or null array counts as empty.
[[nodiscard]] std::vector<std::string> strings_member(const Json& object, const char* name);

// Fails if one of these members is present, but is neither an array nor null. list_member() treats such a
// member as empty, so its content would otherwise be lost unnoticed.
[[nodiscard]] Status check_arrays(const Json& object, std::initializer_list<const char*> names);

// Returns a non-negative integer, which may also be written as a string. Returns zero for any other value.
[[nodiscard]] std::int64_t integer_member(const Json& object, const char* name);

// Returns the first text that is not empty.
[[nodiscard]] std::string first_of(std::initializer_list<std::string> texts);

// Returns nullopt unless `text` consists of decimal digits and the number fits the type.
[[nodiscard]] std::optional<std::int64_t> parse_digits(std::string_view text);

}  // namespace parley::importer
