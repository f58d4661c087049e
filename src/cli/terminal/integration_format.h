// Formats bots, hooks, deliveries, push devices and rate limits as readable text. All text from users is
// escaped for the terminal. Used only on the main thread.
#pragma once

#include <string>
#include <string_view>

#include "parley/v1/api.pb.h"

namespace parley::cli {

// Returns several lines: one for the bot, one for its rooms, and one for each of its tokens.
[[nodiscard]] std::string format_bot(const v1::Bot& bot);
[[nodiscard]] std::string format_hook(const v1::Hook& hook);
// Returns the line that a list of hooks shows below a hook whose newest delivery has failed. `delivery` is
// that failed delivery.
[[nodiscard]] std::string format_last_failure(const v1::Delivery& delivery);
[[nodiscard]] std::string format_push_device(const v1::PushDevice& device);
[[nodiscard]] std::string format_rate_limit(const v1::RateLimit& limit);

// Prints one line for each delivery, and a warning if some nodes did not respond. If the list is empty and
// `as_json` is false, prints "no SUBJECT are recorded", where `subject` is, for example, "failed pushes".
void print_deliveries(const v1::ListDeliveriesResponse& response, std::string_view subject, bool as_json);

}  // namespace parley::cli
