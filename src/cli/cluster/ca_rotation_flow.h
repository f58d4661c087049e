// Starts a rotation of the cluster's CA through the local node, and follows it to its end. Both
// `cluster rotate-ca` and `cluster remove` use this. Used only on the main thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "cli/context/cli_context.h"

namespace parley::cli {

// `data` is the value of --data. If `only_waits` is true, no rotation is started.
[[nodiscard]] ExitCode rotate_ca(CliContext& context, const std::string& data, bool only_waits);

// What the operator has chosen to do about the CA when a node is removed.
enum class CaChoice : std::uint8_t { undecided, rotate, keep };

// Calls `remove`, which removes the node `id`, and then rotates the CA if `choice` says so. For an undecided
// operator, it asks on a terminal, and otherwise prints a hint. Only CaChoice::rotate can change the exit
// code.
[[nodiscard]] ExitCode remove_and_offer_rotation(CliContext& context, const std::string& data,
                                                 std::uint32_t id, CaChoice choice,
                                                 const std::function<ExitCode()>& remove);

}  // namespace parley::cli
