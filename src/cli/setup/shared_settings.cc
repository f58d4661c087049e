#include "cli/setup/shared_settings.h"

#include <fmt/format.h>

#include <sstream>

namespace parley::cli::setup {

// Each entry is a line "KIND KEY SIZE", followed by SIZE bytes.
std::string encode_shared_settings(const SharedSettings& shared) {
  std::string bytes;
  for (const auto& [kind, entries] : {std::pair("value", &shared.values), std::pair("file", &shared.files)}) {
    for (const auto& [key, contents] : *entries) {
      bytes += fmt::format("{} {} {}\n{}", kind, key, contents.size(), contents);
    }
  }
  return bytes;
}

std::optional<SharedSettings> decode_shared_settings(std::string_view bytes) {
  SharedSettings shared;
  while (!bytes.empty()) {
    const std::size_t line_end = bytes.find('\n');
    std::istringstream header{std::string(bytes.substr(0, line_end))};
    std::string kind;
    std::string key;
    std::size_t size_bytes = 0;
    if (line_end == std::string_view::npos || !(header >> kind >> key >> size_bytes) ||
        size_bytes >= bytes.size() - line_end) {
      return std::nullopt;
    }
    (kind == "file" ? shared.files : shared.values)[key] = bytes.substr(line_end + 1, size_bytes);
    bytes.remove_prefix(line_end + 1 + size_bytes);
  }
  return shared;
}

}  // namespace parley::cli::setup
