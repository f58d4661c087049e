// Value parsers for options and arguments. Each *_into() function returns a ValueParser that validates a
// value and stores it in `into`, which must stay alive until parsing has ended.
//
// Whole numbers are decimal and not negative. Signs and leading zeros are rejected, and white space around a
// number is ignored.
#pragma once

#include <concepts>
#include <cstdint>
#include <expected>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "args/command.h"

namespace parley::args {

[[nodiscard]] ValueParser flag_into(bool& into);
[[nodiscard]] ValueParser text_into(std::string& into);
// Accepts the path of a file or folder. Rejects an empty path, which an unset variable in a script would
// produce.
[[nodiscard]] ValueParser path_into(std::string& into);
// Accepts exactly one of `choices`.
[[nodiscard]] ValueParser choice_into(std::string& into, std::vector<std::string> choices);
// Appends each value to `into`.
[[nodiscard]] ValueParser words_into(std::vector<std::string>& into);
// Accepts a comma-separated list, and passes each trimmed, nonempty item to `parse_item`. If the list has no
// such item, `parse_item` receives one empty string.
[[nodiscard]] ValueParser list_of(ValueParser parse_item);

// Accepts a number that may have a fraction.
[[nodiscard]] ValueParser number_into(double& into, double min, double max);
// Accepts sizes such as 500, 200MB, "1.5 g" and 1GiB.
[[nodiscard]] ValueParser size_into(std::optional<std::uint64_t>& into_bytes);

// Returns the whole number in `value`, which must be at least `min`, or a message for the user.
[[nodiscard]] std::expected<std::uint64_t, std::string> parse_whole_number(std::string_view value,
                                                                           std::int64_t min);
// Accepts a whole number from `min` to `max`, and passes it to `store`.
[[nodiscard]] ValueParser whole_number(std::uint64_t min, std::uint64_t max,
                                       std::function<void(std::uint64_t)> store);
// Accepts a whole number of at least 1.
[[nodiscard]] ValueParser count_into(std::uint64_t& into);

// Accepts a whole number from `min` to `max`.
template <std::integral Integer>
[[nodiscard]] ValueParser integer_into(
    Integer& into, std::type_identity_t<Integer> min,
    std::type_identity_t<Integer> max = std::numeric_limits<Integer>::max()) {
  return whole_number(static_cast<std::uint64_t>(min), static_cast<std::uint64_t>(max),
                      [&into](std::uint64_t number) { into = static_cast<Integer>(number); });
}

// Accepts a comma-separated list of whole numbers from `min` to `max`, and appends them.
template <std::integral Integer>
[[nodiscard]] ValueParser integers_into(
    std::vector<Integer>& into, std::type_identity_t<Integer> min,
    std::type_identity_t<Integer> max = std::numeric_limits<Integer>::max()) {
  return list_of(
      whole_number(static_cast<std::uint64_t>(min), static_cast<std::uint64_t>(max),
                   [&into](std::uint64_t number) { into.push_back(static_cast<Integer>(number)); }));
}

}  // namespace parley::args
