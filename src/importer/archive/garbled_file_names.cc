#include "importer/archive/garbled_file_names.h"

#include <iconv.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "webhooks/markdown/characters.h"

namespace parley::importer {
namespace {

std::optional<std::string> decode_as(const char* code_page, std::string bytes) {
  constexpr std::size_t kMaxUtf8BytesPerChar = 4;
  std::string decoded(kMaxUtf8BytesPerChar * bytes.size(), '\0');
  iconv_t converter = ::iconv_open("UTF-8", code_page);
  if (reinterpret_cast<std::intptr_t>(converter) == -1) {
    return std::nullopt;
  }
  char* input = bytes.data();
  char* output = decoded.data();
  std::size_t unread_bytes = bytes.size();
  std::size_t unused_bytes = decoded.size();
  ::iconv(converter, &input, &unread_bytes, &output, &unused_bytes);
  ::iconv_close(converter);
  decoded.resize(decoded.size() - unused_bytes);
  return unread_bytes == 0 ? std::optional(decoded) : std::nullopt;
}

}  // namespace

std::vector<std::string> possible_unpacked_names(const std::string& name) {
  std::vector<std::string> names = {name};
  if (std::ranges::all_of(name, webhooks::is_ascii)) {
    return names;
  }
  // These are the code pages for the USA, Western Europe, Central Europe and Russia.
  for (const char* code_page : {"CP437", "CP850", "CP852", "CP866"}) {
    if (auto garbled = decode_as(code_page, name)) {
      names.push_back(*std::move(garbled));
    }
  }
  return names;
}

}  // namespace parley::importer
