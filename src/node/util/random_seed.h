// random_seed() returns 64 random bits from the operating system. sodium_init() must have succeeded first.
// Thread-safe.
#pragma once

#include <sodium.h>

#include <cstdint>

namespace parley::node {

[[nodiscard]] inline std::uint64_t random_seed() {
  std::uint64_t seed = 0;
  randombytes_buf(&seed, sizeof seed);
  return seed;
}

}  // namespace parley::node
