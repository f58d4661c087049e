#include "webhooks/slack/references.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <ctime>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/link_syntax.h"
#include "webhooks/markdown/characters.h"
#include "webhooks/slack/emoji.h"

namespace parley::webhooks {
namespace {

using Replacement = std::pair<std::string_view, std::string_view>;

// Returns the part of `text` before the first `separator`. Removes that part and the separator from `text`.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

// Formats `time` for one placeholder of a Slack date format, such as {date_short}. For the "_pretty"
// placeholders Slack shows relative forms such as "yesterday". A relative form would soon be wrong in a
// stored message, so this function returns an absolute date for those placeholders.
std::optional<std::string> format_date_token(std::string_view token, const std::tm& time) {
  if (token == "date_num") {
    return fmt::format("{:%Y-%m-%d}", time);
  }
  if (token == "date_slash") {
    return fmt::format("{:%d/%m/%Y}", time);
  }
  if (token == "date" || token == "date_pretty") {
    return fmt::format("{0:%B} {1}, {0:%Y}", time, time.tm_mday);
  }
  if (token == "date_short" || token == "date_short_pretty") {
    return fmt::format("{0:%b} {1}, {0:%Y}", time, time.tm_mday);
  }
  if (token == "date_long" || token == "date_long_pretty" || token == "date_long_full") {
    return fmt::format("{0:%A, %B} {1}, {0:%Y}", time, time.tm_mday);
  }
  if (token == "time") {
    return fmt::format("{:%H:%M} UTC", time);
  }
  if (token == "time_secs") {
    return fmt::format("{:%H:%M:%S} UTC", time);
  }
  if (token == "ago") {
    return fmt::format("{:%Y-%m-%d %H:%M} UTC", time);
  }
  return std::nullopt;
}

std::optional<std::string> format_date(std::string_view unix_s, std::string_view format) {
  constexpr std::time_t kStartOfYear10000_s = 253'402'300'800;
  std::time_t seconds = -1;
  std::from_chars(unix_s.data(), unix_s.data() + unix_s.size(), seconds);
  std::tm time{};
  if (format.empty() || seconds < 0 || seconds >= kStartOfYear10000_s ||
      gmtime_r(&seconds, &time) == nullptr) {
    return std::nullopt;
  }
  std::string text(take_until(format, '{'));
  while (!format.empty()) {
    const auto value = format_date_token(take_until(format, '}'), time);
    if (!value) {
      return std::nullopt;
    }
    text += *value;
    text += take_until(format, '{');
  }
  return text;
}

// Converts a reference that starts with "!". `command` is the text after that character.
std::optional<Span> parse_special_reference(std::string_view command, const std::string& label) {
  const std::string_view name = take_until(command, '^');
  if (name == "subteam") {
    return group_reference(command, label);
  }
  if (name == "date") {
    return date_reference({.unix_s = std::string(take_until(command, '^')),
                           .format = std::string(take_until(command, '^')),
                           .url = std::string(command),
                           .fallback = label});
  }
  if (auto broadcast = broadcast_reference(name)) {
    return broadcast;
  }
  return label.empty() ? std::nullopt : std::optional(Span{.text = label});
}

std::string digits_of(std::string text) {
  std::erase_if(text, [](char c) { return c < '0' || c > '9'; });
  return text;
}

bool has_url_scheme(std::string_view target) {
  const std::string_view scheme(target.begin(),
                                std::ranges::find_if_not(target, base::is_ascii_alphanumeric));
  return base::starts_with_link_scheme(target) || scheme == "tel" ||
         (!scheme.empty() && target.substr(scheme.size()).starts_with("://"));
}

}  // namespace

std::string decode_entities(std::string_view text) {
  static constexpr auto kEntities =
      std::to_array<Replacement>({{"&amp;", "&"}, {"&lt;", "<"}, {"&gt;", ">"}});
  std::string decoded;
  while (!text.empty()) {
    Replacement next(text.substr(0, text.find('&', 1)), text.substr(0, text.find('&', 1)));
    for (const Replacement& entity : kEntities) {
      next = text.starts_with(entity.first) ? entity : next;
    }
    decoded += next.second;
    text.remove_prefix(next.first.size());
  }
  return decoded;
}

std::string decode_text(std::string_view text) { return replace_shortcodes(decode_entities(text)); }

Span user_reference(std::string_view id, std::string_view label, const IdResolver& resolver) {
  if (auto name = resolver.account_name ? resolver.account_name(id) : std::nullopt) {
    return {.kind = SpanKind::mention, .text = std::move(*name)};
  }
  return group_reference(id, label);
}

Span channel_reference(std::string_view id, std::string_view label, const IdResolver& resolver) {
  const auto name = resolver.room_name ? resolver.room_name(id) : std::nullopt;
  return {.text = "#" + name.value_or(std::string(label.empty() ? id : label))};
}

Span group_reference(std::string_view id, std::string_view label) {
  return {.text = fmt::format("{}{}", label.starts_with('@') ? "" : "@", label.empty() ? id : label)};
}

std::optional<Span> broadcast_reference(std::string_view range) {
  if (range != "here" && range != "channel" && range != "everyone") {
    return std::nullopt;
  }
  return Span{.kind = SpanKind::mention, .text = range == "here" ? "here" : "all"};
}

Span date_reference(const DateReference& date) {
  return {
      .kind = SpanKind::link,
      .text =
          format_date(date.unix_s, date.format).value_or(date.fallback.empty() ? date.unix_s : date.fallback),
      .url = date.url};
}

std::optional<Span> parse_reference(std::string_view content, const IdResolver& resolver) {
  const std::string target = decode_entities(take_until(content, '|'));
  const std::string label = decode_text(content);
  const std::string_view id = std::string_view(target).substr(target.empty() ? 0 : 1);
  const bool is_id = !id.empty() && base::has_only_alphanumerics_and("._-", id);
  if (target.starts_with('@') && is_id) {
    return user_reference(id, label, resolver);
  }
  if (target.starts_with('#') && is_id) {
    return channel_reference(id, label, resolver);
  }
  if (target.starts_with('!')) {
    return parse_special_reference(id, label);
  }
  // Slack turns any text that looks like a phone number into a link. Restore the text.
  if (target.starts_with("tel:") && !label.empty() && digits_of(label) == digits_of(target)) {
    return Span{.text = label};
  }
  // Also accept a link without a URL, "<|label>". A sender's message template produces that if its variable
  // for the URL is not set.
  if (has_url_scheme(target) || (target.empty() && !label.empty())) {
    return Span{.kind = SpanKind::link, .text = label, .url = target};
  }
  return std::nullopt;
}

}  // namespace parley::webhooks
