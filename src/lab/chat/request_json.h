// Converts the chat's requests and responses to and from JSON text. A request looks like this:
//   {"type":"SendMessage","account":{"user":"alice","password":"secret"},"recipient":"bob","text":"Hi"}
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "lab/chat/requests.h"

namespace parley::lab {

[[nodiscard]] std::string format_request(const Request& request);
[[nodiscard]] std::string format_response(const Response& response);

// If parsing fails, the next two functions return a sentence that names the cause.
[[nodiscard]] std::expected<Request, std::string> parse_request(std::string_view json);
[[nodiscard]] std::expected<Response, std::string> parse_response(std::string_view json);

}  // namespace parley::lab
