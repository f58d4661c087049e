#include "tests/soak/support/history.h"

#include <charconv>
#include <string_view>

namespace parley::testing {
namespace {

constexpr std::string_view kPrefix = "message ";

}  // namespace

std::string body_of(Text text) { return std::string(kPrefix) + std::to_string(text); }

Text text_of(const std::string& body) {
  Text text = 0;
  if (body.starts_with(kPrefix)) {
    std::from_chars(body.data() + kPrefix.size(), body.data() + body.size(), text);
  }
  return text;
}

}  // namespace parley::testing
