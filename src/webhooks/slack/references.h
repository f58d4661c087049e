// Slack's text can contain references to users, channels, groups, dates and URLs. These functions convert
// each reference into a Span (see webhooks/markdown/span.h).
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "webhooks/markdown/span.h"

namespace parley::webhooks {

// Maps Slack's ids, such as "U024BE7LH", to names in Parley. Each function returns nullopt for an unknown id,
// and may be left unset. A reference that is not resolved is shown as text, and notifies nobody.
struct IdResolver {
  std::function<std::optional<std::string>(std::string_view id)> account_name;
  std::function<std::optional<std::string>(std::string_view id)> room_name;
  // Returns the label of a user group, such as "@backend". A `rich_text` block gives only the group's id.
  std::function<std::optional<std::string>(std::string_view id)> group_label;
};

// Replaces &amp;, &lt; and &gt;, which are the only escapes in Slack's text.
[[nodiscard]] std::string decode_entities(std::string_view text);

// Converts all entities and shortcodes in `text`, which must not be code or a URL.
[[nodiscard]] std::string decode_text(std::string_view text);

// In these functions, `label` is the name that the message itself gives for the user, channel or group. It
// may be empty.
[[nodiscard]] Span user_reference(std::string_view id, std::string_view label, const IdResolver& resolver);
[[nodiscard]] Span channel_reference(std::string_view id, std::string_view label, const IdResolver& resolver);
[[nodiscard]] Span group_reference(std::string_view id, std::string_view label);
// Converts Slack's mentions of a whole channel. Returns @all if `range` is "channel" or "everyone", @here if
// it is "here", and nullopt for any other value.
[[nodiscard]] std::optional<Span> broadcast_reference(std::string_view range);

struct DateReference {
  std::string unix_s;
  std::string format;  // Text with tokens such as {date_short} and {time}.
  std::string url;
  std::string fallback;
};

// Formats the date in UTC. Slack uses each reader's time zone, but a stored message is the same for everyone.
// If the time or `date.format` is empty or invalid, the text is `date.fallback`, or `date.unix_s` if there is
// no fallback.
[[nodiscard]] Span date_reference(const DateReference& date);

// Converts a reference in mrkdwn, given as the text between "<" and ">". Returns nullopt if that text is not
// in one of Slack's forms of reference, as in "<nil>".
[[nodiscard]] std::optional<Span> parse_reference(std::string_view content, const IdResolver& resolver);

}  // namespace parley::webhooks
