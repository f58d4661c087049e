#include "web_push/notification.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <string_view>

#include "base/ensure.h"
#include "base/text/ascii.h"
#include "base/text/terminal_escaping.h"
#include "outbound/destination.h"
#include "web_push/encryption.h"
#include "web_push/url.h"

namespace parley::web_push {
namespace {

// The value of `web_push` that marks a push as declarative. It is the number of the RFC for Web Push.
constexpr int kDeclarativeMarker = 8030;
constexpr std::string_view kEllipsis = "…";

// Returns the size of `text` as a JSON string, without the surrounding quotes. `text` must be valid UTF-8.
std::size_t size_in_json(std::string_view text) { return nlohmann::json(text).dump().size() - 2; }

// Returns valid UTF-8 that takes at most `max_bytes` in JSON, and keeps as much of `original` as possible.
std::string shorten_for_json(std::string_view original, std::size_t max_bytes) {
  base::ensure(max_bytes >= kEllipsis.size(), "the other fields leave space for the text");
  // Keep only the first `max_bytes + 1` code points. Every code point takes at least one byte, so later code
  // points cannot fit and need not be examined.
  std::string text = base::escape_invalid_utf8(base::utf8_prefix(original, max_bytes + 1));
  if (size_in_json(text) <= max_bytes) {
    return text;
  }
  // Use binary search to find the largest number of code points that still leaves space for the ellipsis.
  std::size_t fitting = 0;
  std::size_t too_many = max_bytes;
  while (too_many - fitting > 1) {
    const std::size_t middle = fitting + (too_many - fitting) / 2;
    if (size_in_json(base::utf8_prefix(text, middle)) + kEllipsis.size() <= max_bytes) {
      fitting = middle;
    } else {
      too_many = middle;
    }
  }
  return fmt::format("{}{}", base::utf8_prefix(text, fitting), kEllipsis);
}

bool is_utf8_within(std::string_view text, std::size_t max_bytes) {
  return text.size() <= max_bytes && base::is_utf8(text) && size_in_json(text) <= max_bytes;
}

// Safari discards a declarative push that has no title or no valid URL.
std::expected<void, std::string> validate_notification(const Notification& notification) {
  if (base::is_blank(notification.title)) {
    return std::unexpected("a notification needs a title");
  }
  if (!is_utf8_within(notification.navigate, kMaxNavigateBytes) ||
      !base::is_visible_ascii(notification.navigate) || !outbound::parse_destination(notification.navigate)) {
    return std::unexpected(fmt::format(
        "a notification must lead to an absolute https:// or http:// URL of at most {} ASCII characters",
        kMaxNavigateBytes));
  }
  if (!is_utf8_within(notification.tag, kMaxTagBytes)) {
    return std::unexpected(
        fmt::format("a notification's tag must be UTF-8 of at most {} bytes", kMaxTagBytes));
  }
  return {};
}

}  // namespace

std::expected<std::string, std::string> encode_notification(const Notification& notification,
                                                            SizeLimit limit) {
  if (const auto valid = validate_notification(notification); !valid) {
    return std::unexpected(valid.error());
  }
  nlohmann::json payload = {{"web_push", kDeclarativeMarker}};
  nlohmann::json& fields = payload["notification"];
  fields["title"] = shorten_for_json(notification.title, kMaxTitleBytes);
  fields["navigate"] = notification.navigate;
  if (!notification.tag.empty()) {
    fields["tag"] = notification.tag;
  }
  if (notification.app_badge) {
    // Safari 18 reads the badge from the notification, and later releases read it from the top level.
    fields["app_badge"] = *notification.app_badge;
    payload["app_badge"] = *notification.app_badge;
  }
  if (!notification.body.empty()) {
    fields["body"] = "";
    const std::size_t used_bytes = payload.dump().size() + kEncryptionOverheadBytes;
    base::ensure(used_bytes <= max_push_bytes(limit), "the limits of the fields are within the size limit");
    fields["body"] = shorten_for_json(notification.body, max_push_bytes(limit) - used_bytes);
  }
  return payload.dump();
}

}  // namespace parley::web_push
