// Finds free TCP ports for the nodes of a local cluster. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace parley::launcher {

struct PortCheck {
  // If true, the port must be free on all interfaces, and not only on 127.0.0.1.
  bool on_all_interfaces = false;
  bool ignores_time_wait = false;  // Connections that were closed recently do not make the port busy.
};

[[nodiscard]] bool is_port_free(std::uint16_t port, PortCheck check = {});

// A range of ports that several programs share, divided into blocks. The range should lie below the kernel's
// ephemeral ports, which serve outgoing connections and binds to port 0.
struct PortRange {
  // The name of the range. It is part of the names of the lock files that reserve the blocks.
  std::string_view name;
  unsigned first_port = 0;
  unsigned ports_per_block = 0;
  unsigned blocks = 0;
};

// Reserves one block until this process exits, using a lock file in /tmp. Other programs that reserve blocks
// of this range therefore do not take the ports of a stopped node. Returns the block's first port, or nullopt
// if all blocks are taken.
[[nodiscard]] std::optional<unsigned> reserve_port_block(const PortRange& range);

}  // namespace parley::launcher
