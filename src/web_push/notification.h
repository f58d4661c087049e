// Encodes a notification as the JSON of declarative Web Push. Newer releases of Safari show that JSON by
// themselves, and other browsers pass it to the service worker. Any thread may call these functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>

namespace parley::web_push {

// The limits for a notification's title, URL and tag. They apply to the size in JSON, where a quotation mark,
// for example, takes two bytes. Even if all three values reach their limits, a push with either SizeLimit has
// space left for the start of the body.
inline constexpr std::size_t kMaxTitleBytes = 200;
inline constexpr std::size_t kMaxNavigateBytes = 512;
inline constexpr std::size_t kMaxTagBytes = 64;

struct Notification {
  std::string title;     // Required. Plain text, which is shortened if necessary.
  std::string body;      // Plain text, which is shortened if necessary.
  std::string navigate;  // Required. The absolute URL that a tap opens.
  std::string tag;       // If set, the notification replaces an earlier one with the same tag.
  std::optional<std::uint32_t> app_badge;  // The number on the app's icon. Zero removes it.
};

enum class SizeLimit : std::uint8_t {
  normal,
  reduced,  // For the retry after a push service has rejected a push as too large.
};

// Returns the most bytes that a push may have after encryption. The normal limit is the lowest known limit of
// any push service: Mozilla's service can forward a push to Android only if it has fewer than 2,744 bytes.
[[nodiscard]] constexpr std::size_t max_push_bytes(SizeLimit limit) {
  return limit == SizeLimit::normal ? 2'743 : 1'024;
}

// Returns JSON that fits `limit` once it is encrypted. A title or body that is too long is cut between two
// code points, and ends with an ellipsis. Fails if the title is blank, or if `navigate` or `tag` is invalid.
// Whether the function fails does not depend on `limit`.
[[nodiscard]] std::expected<std::string, std::string> encode_notification(const Notification& notification,
                                                                          SizeLimit limit);

}  // namespace parley::web_push
