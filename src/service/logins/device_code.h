// The code that a user copies from a program into the web app to approve a device login. The code is a hash
// of the program's ticket, so no node stores anything before the approval, and the code alone cannot open a
// session. Thread-safe. Internal to src/service.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "chat/model/login_types.h"

namespace parley::service {

// Returns a code such as "7KQ2-M9XD-40TB". Its last character is a checksum.
[[nodiscard]] std::string device_code_of(std::string_view ticket);
// Returns the hash under which the approval is stored, or nullopt if the code is malformed or its checksum is
// wrong.
[[nodiscard]] std::optional<chat::TicketHash> hash_device_code(std::string_view typed);

}  // namespace parley::service
