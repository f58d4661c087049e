// Makes UUIDs from an environment's random numbers, so that a simulated run can be replayed.
#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <string>

#include "lab/protocol/protocol.h"

namespace parley::lab {

// Returns a UUID of version 4.
[[nodiscard]] inline std::string random_uuid(Environment& environment) {
  const std::uint64_t high = environment.random();
  const std::uint64_t low = environment.random();
  return fmt::format("{:08x}-{:04x}-4{:03x}-{:04x}-{:012x}", high >> 32U, (high >> 16U) & 0xffffU,
                     high & 0xfffU, 0x8000U | (low >> 50U), low & 0xffff'ffff'ffffU);
}

}  // namespace parley::lab
