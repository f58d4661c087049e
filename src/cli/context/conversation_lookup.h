// Translates between the names that a user types for conversations and their ids. The user writes a room as
// "#room", a direct conversation as the other account's name, and a group as its other members: "bob,cy".
//
// These functions print no errors. Used only on the main thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "cli/context/cli_context.h"

namespace parley::cli {

// True if `name` is a comma-separated list of at least two valid account names.
[[nodiscard]] bool is_group_name(std::string_view name);

// Returns the ids of the accounts with these names. An error starts with the name that caused it.
[[nodiscard]] base::Result<std::vector<std::uint64_t>> find_account_ids(
    CliContext& context, const std::vector<std::string>& names);

// Returns the group that consists of the user and the accounts in `name`, such as "bob,cy". If there is no
// such group, fails with GROUP_NOT_FOUND instead of creating it.
[[nodiscard]] base::Result<v1::Room> find_group(CliContext& context, std::string_view name,
                                                bool stale = false);

// Returns the id of the room, group or direct conversation that `name` refers to. A direct conversation is
// found through its messages. So if `name` is an account's name, the lookup fails unless the user has
// messages with that account.
[[nodiscard]] base::Result<std::uint64_t> find_conversation_id(CliContext& context, const std::string& name);

// If a room is called `name`, returns a hint that the user may have forgotten the '#'. Otherwise returns an
// empty string.
[[nodiscard]] std::string room_name_hint(CliContext& context, const std::string& name);

// Returns the name that the user would type for `room`: the other members, as in "bob,cy", for a group, and
// "#room" for any other room. A group also gets the "#room" form if one of its accounts is deleted or cannot
// be found, because a list of names would then not identify the group. The result is not escaped.
[[nodiscard]] std::string typed_name_of(CliContext& context, const v1::Room& room);

// Returns the name that the user would type for each of their conversations, by id. The name of a direct
// conversation with a deleted account ends in " (account deleted)". The names are not escaped.
[[nodiscard]] base::Result<std::map<std::uint64_t, std::string>> list_conversation_names(CliContext& context);

}  // namespace parley::cli
