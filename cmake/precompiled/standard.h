// The standard library and fmt. Every precompiled header includes this one.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <compare>
#include <concepts>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <expected>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <iterator>
#include <limits>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <ranges>
#include <set>
#include <span>
#include <sstream>
#include <stop_token>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

// Nothing calls the functions in this namespace. Clang instantiates the templates that they use once, in the
// precompiled header, instead of in every file. GCC cannot do that, so the functions would only slow it down.
#ifdef __clang__
namespace parley_precompiled {

inline void instantiate_standard(std::string text, std::vector<std::string> texts,
                                 std::vector<std::uint64_t> numbers, std::map<std::string, std::string> map,
                                 std::set<std::uint64_t> set) {
  texts.push_back(fmt::format("{} {} {} {} {}", text, std::string_view(text), numbers.size(), 1, 1.0));
  texts.push_back(text);
  numbers.push_back(1);
  map[text] = std::optional(text).value_or("");
  set.insert(1);
  std::ranges::sort(numbers);
  std::jthread([] {}).join();
}

}  // namespace parley_precompiled
#endif
