// The list of the lab's protocols. docs/lab/add-a-protocol.md explains how to extend it.
#pragma once

#include <span>
#include <string_view>

#include "lab/protocol/protocol.h"

namespace parley::lab {

// Returns the protocols that the lab compares: "bully", "write-to-all" and "raft".
[[nodiscard]] std::span<const Protocol> all_protocols();

// Returns the protocols of all_protocols(), followed by the variants. A variant is a modified protocol that
// runs only on request. The only variant is "bully-latest-commit".
[[nodiscard]] std::span<const Protocol> all_protocols_and_variants();

// Returns the protocol or variant with this name, or nullptr.
[[nodiscard]] const Protocol* find_protocol(std::string_view name);

}  // namespace parley::lab
