// Usage: replay_log LOG MAX_FORMAT STATE_FILE [ROW_BUDGET]
//
// Replays a recorded log into a new state file, as replay_test.cc does, and prints the state hash. If
// ROW_BUDGET is given, the program uses it as FormatLimits::max_rows_per_command. It then takes the state
// hash after each entry, and prints the sum of those hashes (modulo 2^64) instead.
//
// `./dev soak replay` compiles this file against the state machines of earlier releases. The file may
// therefore use only the headers and functions that every release from 0.1.3 on has. In particular, it cannot
// use recorded_log.h, which describes the lines of a log.
#include <cstdint>
#include <fstream>
#include <iostream>
#include <numeric>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/hex.h"
#include "chat/state_machine.h"

// Older releases have this header in another folder.
#if __has_include("chat/model/format_limits.h")
#include "chat/model/format_limits.h"
#else
#include "chat/format_limits.h"
#endif

namespace parley::chat {
namespace {

// This file must also compile against releases up to 0.1.4, in which two methods of StateMachine have other
// names. bootstrap() and apply_no_op() call those methods under whichever name exists.
bool bootstrap(auto& machine) {
  // These are the values that ChatHarness uses.
  const base::ClusterId cluster{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};
  const std::string state_seed(32, 's');
  const auto position = machine.applied().next();
  if constexpr (requires { machine.apply_bootstrap(position, cluster, state_seed); }) {
    return machine.apply_bootstrap(position, cluster, state_seed).has_value();
  } else {
    return machine.apply_founding(position, cluster, state_seed).has_value();
  }
}

bool apply_no_op(auto& machine) {
  const auto position = machine.applied().next();
  if constexpr (requires { machine.apply_no_op(position); }) {
    return machine.apply_no_op(position).has_value();
  } else {
    return machine.apply_nothing(position).has_value();
  }
}

// Returns the state hash after each entry. Returns nullopt if a line of the log cannot be read or applied, or
// if the state has no hash.
std::optional<std::vector<std::uint64_t>> replay(StateMachine& machine, std::istream& log, int max_format) {
  std::vector<std::uint64_t> hashes;
  int format = 0;
  std::int64_t cluster_time_ms = 0;
  std::int64_t wall_unix_ms = 0;
  std::string hex;
  while (log >> format >> cluster_time_ms >> wall_unix_ms >> hex) {
    const auto command = base::from_hex(hex);
    if (!command) {
      return std::nullopt;
    }
    const bool is_applied =
        format > max_format
            ? apply_no_op(machine)
            : machine.apply(machine.applied().next(), {cluster_time_ms, wall_unix_ms}, *command).has_value();
    const auto hash = machine.hash();
    if (!is_applied || !hash) {
      return std::nullopt;
    }
    hashes.push_back(hash->value);
  }
  return log.eof() && !hashes.empty() ? std::optional(hashes) : std::nullopt;
}

}  // namespace
}  // namespace parley::chat

int main(int argc, char** argv) {
  namespace chat = parley::chat;
  const std::span arguments(argv, static_cast<std::size_t>(argc));
  if (arguments.size() != 4 && arguments.size() != 5) {
    std::cerr << "usage: replay_log LOG MAX_FORMAT STATE_FILE [ROW_BUDGET]\n";
    return 2;
  }
  const bool has_row_budget = arguments.size() == 5;
  chat::FormatLimits limits;
  if (has_row_budget) {
    limits.max_rows_per_command = std::stoul(arguments[4]);
  }
  const auto opened = chat::StateMachine::open_for_test({.path = arguments[3]}, limits);
  if (!opened) {
    std::cerr << "cannot open the state file: " << opened.error().what << '\n';
    return 1;
  }
  chat::StateMachine& machine = **opened;
  std::ifstream log(arguments[1]);
  const auto hashes =
      chat::bootstrap(machine) ? chat::replay(machine, log, std::stoi(arguments[2])) : std::nullopt;
  if (!hashes) {
    std::cerr << "cannot replay the log beyond position " << machine.applied().value() << '\n';
    return 1;
  }
  std::cout << (has_row_budget ? std::accumulate(hashes->begin(), hashes->end(), std::uint64_t{0})
                               : hashes->back())
            << '\n';
  return 0;
}
