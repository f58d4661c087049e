// The addresses of a set of servers, and their text form, which --servers and the greeting use.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <string_view>

#include "base/net/address.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

using ServerList = std::map<ServerId, base::Address>;

inline constexpr std::uint32_t kMaxServerId = 99;

// Returns the address of a server for which the user has chosen none: 127.0.0.1, with the port 7600 + id.
[[nodiscard]] base::Address default_address(ServerId server);
// Returns servers 1, 2 and 3 at their default addresses.
[[nodiscard]] ServerList default_servers();

// Parses a list such as "1=alpha:7601, 2=beta:7601". An item without "ID=" gets the id that follows the
// previous item's id, or 1 if it is the first item. The error is a message for the user.
[[nodiscard]] std::expected<ServerList, std::string> parse_server_list(std::string_view text);
[[nodiscard]] std::string format_server_list(const ServerList& servers);

}  // namespace parley::lab
