#include "service/common_errors.h"

#include <algorithm>
#include <cstddef>

namespace parley::service {

base::Error overloaded() {
  auto error = base::refused(base::Code::resource_exhausted, "OVERLOADED",
                             "This node is too busy; try again, or use another node.");
  error.retry_after_ms = 100;
  return error;
}

base::Error admin_only(std::string_view method) {
  return base::refused(base::Code::permission_denied, "ADMIN_ONLY",
                       std::string(method) + " is only available on the node's admin socket.");
}

base::Error stream_too_slow() {
  auto error =
      base::refused(base::Code::resource_exhausted, "STREAM_TOO_SLOW",
                    "The client did not read events fast enough; resume the watch from the last position.");
  error.limit = "a bounded queue of events";
  return error;
}

std::string describe_missing_messages(std::span<const std::uint64_t> message_ids, bool received) {
  constexpr std::size_t kMaxShown = 10;
  std::string text = received ? "You received none of these messages: " : "You have none of these messages: ";
  const auto shown = message_ids.first(std::min(message_ids.size(), kMaxShown));
  for (std::size_t i = 0; i < shown.size(); ++i) {
    text += (i == 0 ? "" : ", ") + std::to_string(shown[i]);
  }
  if (const std::size_t more = message_ids.size() - shown.size(); more > 0) {
    text += " and " + std::to_string(more) + " more";
  }
  return text;
}

}  // namespace parley::service
