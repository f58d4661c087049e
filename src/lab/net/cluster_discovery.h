// Finds the servers of a running cluster from the address of one of them. The call blocks.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "base/net/address.h"
#include "lab/net/server_list.h"

namespace parley::lab {

// Returns the servers that the server at `address` lists in its greeting. Fails if that server runs another
// protocol. The error is a message for the user.
[[nodiscard]] std::expected<ServerList, std::string> discover_servers(const base::Address& address,
                                                                      std::string_view protocol);

}  // namespace parley::lab
