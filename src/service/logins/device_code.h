// In a device login, a program receives a secret ticket and a short code. The user approves the login by
// copying the code into the web app, and the program then presents the ticket to get a session.
//
// The code is a hash of the ticket. Any node can therefore compute the code from the ticket, and need not
// store anything before the approval. The code alone cannot open a session, because it does not reveal the
// ticket. Thread-safe. Internal to src/service.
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
