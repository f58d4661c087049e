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
// ephemeral ports. The kernel assigns those ports to outgoing connections, and to sockets that are bound
// to port 0.
struct PortRange {
  // The name of the range. It is part of the names of the lock files that reserve the blocks.
  std::string_view name;
  unsigned first_port = 0;
  unsigned ports_per_block = 0;
  unsigned blocks = 0;
};

// Reserves one block until this process exits, using a lock file in /tmp. Returns the block's first port, or
// nullopt if all blocks are taken.
//
// The caller may stop a node and restart it on the same ports. Those ports look free in between, so the
// reservation is needed to keep other programs that share this range from taking them.
[[nodiscard]] std::optional<unsigned> reserve_port_block(const PortRange& range);

}  // namespace parley::launcher
