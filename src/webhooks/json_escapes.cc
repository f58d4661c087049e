#include "webhooks/json_escapes.h"

#include <charconv>
#include <cstddef>

namespace parley::webhooks {

void replace_unpaired_surrogates(std::string& json) {
  constexpr std::size_t kEscapeBytes = 6;
  constexpr unsigned kHighSurrogates = 0xd800;
  constexpr unsigned kLowSurrogates = 0xdc00;
  const auto has_escape_in = [&json](unsigned surrogates, std::size_t at) {
    unsigned value = 0;
    if (at + kEscapeBytes <= json.size() && json.compare(at, 2, "\\u") == 0) {
      std::from_chars(&json[at + 2], &json[at + kEscapeBytes], value, 16);
    }
    return (value & 0xfc00U) == surrogates;
  };
  for (std::size_t at = json.find('\\'); at != std::string::npos; at = json.find('\\', at + 2)) {
    if (has_escape_in(kHighSurrogates, at) && has_escape_in(kLowSurrogates, at + kEscapeBytes)) {
      at += kEscapeBytes;
    } else if (has_escape_in(kHighSurrogates, at) || has_escape_in(kLowSurrogates, at)) {
      json.replace(at, kEscapeBytes, "\\ufffd");
    }
  }
}

}  // namespace parley::webhooks
