// The names of the promises, which are the correctness properties that the lab checks. Thread-safe.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "lab/simulation/run_record.h"

namespace parley::lab {

inline constexpr std::array kAllPromises{Promise::nothing_lost, Promise::nothing_twice, Promise::one_order,
                                         Promise::no_stale_read, Promise::replicas_equal};

// Returns the name for flags and files: "nothing-lost", "nothing-twice", "one-order", "no-stale-read" or
// "replicas-equal".
[[nodiscard]] std::string_view promise_name(Promise promise);
// Returns the promise as people read it, such as "No acknowledged message is lost".
[[nodiscard]] std::string_view promise_title(Promise promise);
[[nodiscard]] std::optional<Promise> find_promise(std::string_view name);

}  // namespace parley::lab
