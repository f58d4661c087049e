// Checks whether the CLI's output is valid JSON.
#pragma once

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "tests/cli/cli_runner.h"

namespace parley::testing {

// Returns true if `text` is exactly one JSON object on one line. Trailing newlines are ignored.
[[nodiscard]] inline bool is_json_object(std::string_view text) {
  while (text.ends_with('\n')) {
    text.remove_suffix(1);
  }
  google::protobuf::Struct object;
  return text.starts_with('{') && text.ends_with('}') && !text.contains('\n') &&
         google::protobuf::util::JsonStringToMessage(std::string(text), &object).ok();
}

// Returns true if `text` has at least one line and every line is a JSON object.
[[nodiscard]] inline bool are_json_objects(std::string_view text) {
  const auto lines = lines_of(text);
  return !lines.empty() && std::ranges::all_of(lines, is_json_object);
}

}  // namespace parley::testing
