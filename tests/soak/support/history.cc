#include "tests/soak/support/history.h"

#include <charconv>
#include <string_view>

namespace parley::testing {
namespace {

constexpr std::string_view kPrefix = "message ";

}  // namespace

std::string body_of(MessageNumber number) { return std::string(kPrefix) + std::to_string(number); }

MessageNumber message_number_of(const std::string& body) {
  MessageNumber number = 0;
  if (body.starts_with(kPrefix)) {
    std::from_chars(body.data() + kPrefix.size(), body.data() + body.size(), number);
  }
  return number;
}

}  // namespace parley::testing
