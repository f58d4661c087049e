// Messages and events as lines for people, with nothing that a terminal obeys. Owned by: nobody. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "parley/v1/api.pb.h"

namespace parley::cli {

// Of a list: id, time, who to whom, its marks, and the body.
[[nodiscard]] std::string message_line(const v1::Message& message);
// " (edited) (👍 2)": they stand before the body, which could forge them.
[[nodiscard]] std::string marks_of(const v1::Message& message);
// Of those, " (file 17, report.pdf, 2 MB)".
[[nodiscard]] std::string file_marks_of(const v1::Message& message);
[[nodiscard]] std::string event_line(const v1::WatchResponse& event);
[[nodiscard]] std::string profile_line(const v1::Profile& profile);

// Another's direct message, or a mention.
[[nodiscard]] bool calls_for(const v1::Message& message, std::uint64_t account_id);

}  // namespace parley::cli
