#include "lab/commands/console.h"

#include <fmt/format.h>

#include <cstdio>

#include "base/text/terminal_escaping.h"

namespace parley::lab {

void print_line(std::string_view text) {
  fmt::print("{}\n", base::escape_line(text));
  std::fflush(stdout);
}

void print_error(std::string_view text) { fmt::print(stderr, "parley-lab: {}\n", base::escape_line(text)); }

}  // namespace parley::lab
