// The parsed options of `parley bench`.
#pragma once

#include <cstdint>
#include <string>

namespace parley::cli {

enum class BenchKind : std::uint8_t { send, read, mix, watch, failover };

struct BenchOptions {
  BenchKind kind = BenchKind::send;
  std::string name;           // The subcommand, such as "send".
  std::uint64_t clients = 0;  // Zero selects the default for this kind of load.
  double rate_per_s = 0;      // If zero, each client starts an operation as soon as its last one has ended.
  double seconds = 10;        // If zero, the benchmark runs until it is interrupted.
  double warmup_seconds = 2;
  std::uint64_t body_size_bytes = 200;
  std::uint64_t reads_percent = 0;
  bool stale = false;
  std::uint64_t watchers = 100;
  double min_outage_ms = 50;  // `bench failover` reports gaps of at least this length.
};

}  // namespace parley::cli
