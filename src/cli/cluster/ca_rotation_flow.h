// Starts a rotation of the cluster's CA through the local node, and follows it to its end. Both
// `cluster rotate-ca` and `cluster remove` use this. Used only on the main thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "cli/context/cli_context.h"

namespace parley::cli {

// Starts a CA rotation and waits for it to finish. If `only_waits` is true, it starts none, and only waits
// for a rotation that is in progress. `data` is the value of --data, the local node's data folder.
[[nodiscard]] ExitCode rotate_ca(CliContext& context, const std::string& data, bool only_waits);

// What the operator has chosen to do about the CA when a node is removed.
enum class CaChoice : std::uint8_t { undecided, rotate, keep };

// Calls `remove`, which removes the node `id`, and then acts on `choice`:
// - rotate: rotates the CA. A failed rotation makes the command fail. If a check beforehand shows that the
//   local node cannot rotate the CA, the command fails without calling `remove`.
// - keep: does nothing more.
// - undecided: if a rotation seems possible, offers one at the terminal. Prints a hint if the operator
//   declines or cannot be asked. The exit code is that of the removal, even if the rotation fails. If a
//   rotation is already in progress, only says that this rotation will shut the node out.
[[nodiscard]] ExitCode remove_and_offer_rotation(CliContext& context, const std::string& data,
                                                 std::uint32_t id, CaChoice choice,
                                                 const std::function<ExitCode()>& remove);

}  // namespace parley::cli
