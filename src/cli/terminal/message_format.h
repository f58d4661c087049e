// Formats messages, events and profiles as readable lines. All text from users is escaped for the terminal.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "parley/v1/api.pb.h"

namespace parley::cli {

// Returns the name of the message's author, followed by " (bot)" for a bot. Unlike the other results in this
// file, the text is not escaped.
[[nodiscard]] std::string sender_label(const v1::Message& message);
// Formats a message for a list: id, time, sender, recipient, annotations and body.
[[nodiscard]] std::string format_message(const v1::Message& message);
// Returns a message's annotations, such as " (edited) (👍 2)". Print them before the body, so that a sender
// cannot forge them with the body's text.
[[nodiscard]] std::string format_annotations(const v1::Message& message);
// Returns only the annotations for attached files, such as " (file 17, report.pdf, 2 MB)".
[[nodiscard]] std::string format_file_annotations(const v1::Message& message);
// Formats a thread's first message, like format_message(). In a room that hides its past, the server may
// return only a placeholder for that message, which this function also accepts.
[[nodiscard]] std::string format_thread_start(const v1::Message& message);
// Formats an activity item. The text shows the item's kind, whether it is unread, and its message.
[[nodiscard]] std::string format_activity_item(const v1::ActivityItem& item);
[[nodiscard]] std::string format_event(const v1::WatchResponse& event);
[[nodiscard]] std::string format_profile(const v1::Profile& profile);

// True if the message is from another account, and is either a direct message to `account_id` or mentions
// that account or @all.
[[nodiscard]] bool is_addressed_to(const v1::Message& message, std::uint64_t account_id);

}  // namespace parley::cli
