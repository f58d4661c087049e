// The options that several sub-commands have. Each option stores its value in `into`, which must outlive the
// parsing.
#pragma once

#include <cstdint>
#include <string_view>

#include "args/command.h"
#include "lab/net/server_list.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

// `fallback` describes the default for the help text. If `fallback` is empty, the option is required.
[[nodiscard]] args::Option protocol_option(const Protocol*& into, std::string_view fallback = {});
[[nodiscard]] args::Option servers_option(ServerList& into);
[[nodiscard]] args::Option call_timeout_option(Duration& into);
[[nodiscard]] args::Option seed_option(std::uint64_t& into);
[[nodiscard]] args::Option threads_option(unsigned& into);

}  // namespace parley::lab
