// Recognizes domain suffixes that are used only in private networks or in examples. No DNS lookup is made.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

namespace parley::base {

// Returns the suffix that marks `host` as private, such as ".lan", or nullopt if `host` has no such suffix.
// `host` must be in lower case.
[[nodiscard]] inline std::optional<std::string_view> private_domain_suffix(std::string_view host) {
  static constexpr auto kSuffixes = std::to_array<std::string_view>(
      {".localhost", ".local", ".localdomain", ".lan", ".internal", ".intranet", ".private", ".corp", ".home",
       ".home.arpa", ".test", ".example", ".invalid"});
  const auto* const found =
      std::ranges::find_if(kSuffixes, [host](std::string_view suffix) { return host.ends_with(suffix); });
  return found == kSuffixes.end() ? std::nullopt : std::optional(*found);
}

}  // namespace parley::base
