// Creates bots, and finds a bot by the name that a user types. The commands for bots and those for hooks
// share these steps. On failure, each function prints the error and returns the exit code.
//
// Used only on the main thread.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "cli/context/rpc_helper.h"

namespace parley::cli {

// Converts a bot name that the user typed to the bot's account name. The user may omit the suffix "-bot".
[[nodiscard]] std::string full_bot_name(std::string typed);

// Returns the bot, or nullopt if no bot has that name.
[[nodiscard]] std::expected<std::optional<v1::Bot>, ExitCode> find_bot_if_exists(RpcHelper& rpc,
                                                                                 const std::string& typed);
// Like find_bot_if_exists(), but treats a missing bot as an error.
[[nodiscard]] std::expected<v1::Bot, ExitCode> find_bot(RpcHelper& rpc, const std::string& typed);

// The next two functions are steps of a command that makes several writes. Without --json, they report their
// success on standard error, so that the user knows what has changed if a later step fails.
[[nodiscard]] std::expected<v1::Bot, ExitCode> create_bot_account(RpcHelper& rpc,
                                                                  const v1::CreateBotRequest& request);
// Adds the bot to the room, unless `bot` lists the room already.
[[nodiscard]] std::expected<void, ExitCode> ensure_bot_in_room(RpcHelper& rpc, const v1::Bot& bot,
                                                               const v1::Room& room);

}  // namespace parley::cli
