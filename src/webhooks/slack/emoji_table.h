// The emoji that Slack knows by name. cmake/make_emoji_table.mjs generates the table, which is constant.
#pragma once

#include <span>
#include <string_view>

namespace parley::webhooks {

struct NamedEmoji {
  std::string_view name;  // Without the outer colons: "clap", or "clap::skin-tone-2" for a variant.
  std::string_view emoji;
};

// The rows are sorted by name.
[[nodiscard]] std::span<const NamedEmoji> emoji_table();

}  // namespace parley::webhooks
