#include "base/text/count_with_noun.h"

#include <fmt/format.h>

namespace parley::base {

std::string count_with_noun(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace parley::base
