// Converts Slack's shortcodes, such as ":warning:", to emoji. The running time is linear in the size of the
// text. Thread-safe.
//
// The state machine must never call these functions. The known names come from an npm package, so nodes with
// different builds could get different results.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace parley::webhooks {

// Returns the emoji with this name, or nullopt. `name` has no outer colons, and may have a skin tone, as in
// "clap::skin-tone-2". The tone is ignored if the emoji has no such variant.
[[nodiscard]] std::optional<std::string_view> find_emoji(std::string_view name);

// Replaces the known shortcodes in plain text, except in URLs. A shortcode cannot directly follow an ASCII
// letter, a digit, or a colon other than that of another shortcode. This rule keeps text such as
// "main.go:100:" and "std::thread::id" intact.
[[nodiscard]] std::string replace_shortcodes(std::string_view text);

using EmojiFinder = std::optional<std::string_view> (*)(std::string_view name);
// Like replace_shortcodes(), but looks up each name with `find` instead of find_emoji().
[[nodiscard]] std::string replace_shortcodes_with(std::string_view text, EmojiFinder find);

// Like replace_shortcodes(), but also skips the code spans and the fenced code blocks of Markdown.
[[nodiscard]] std::string replace_shortcodes_in_markdown(std::string_view markdown);

}  // namespace parley::webhooks
