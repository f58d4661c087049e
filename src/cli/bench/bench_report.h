// BenchReport holds the results of `parley bench`, and is printed as a table or as one JSON object. Scripts
// rely on the JSON keys, so they must not change.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/bench/outage_detector.h"
#include "load/delivery_tracker.h"
#include "load/load_stats.h"
#include "load/watcher_pool.h"

namespace parley::cli {

// What the watchers received during `bench watch`.
struct WatchReport {
  std::size_t watchers = 0;
  std::uint64_t events = 0;
  std::uint64_t missing = 0;
  std::uint64_t duplicated = 0;
  // Events that a watcher received although its account is not in the conversation.
  std::uint64_t foreign = 0;
  std::uint64_t resyncs = 0;            // How often a watcher was notified that it had missed events.
  std::uint64_t connection_losses = 0;  // How often a watcher lost its connection or failed to connect.
  // The watchers that were not connected to any node when the run ended. They may explain the missing events.
  std::size_t disconnected = 0;
  std::string last_connection_error;
  load::Histogram latency_to_each;  // The time from the start of a send to its event at each watcher.
  load::Histogram latency_to_last;  // The time from the start of a send until its last watcher has the event.
  [[nodiscard]] std::uint64_t errors() const { return missing + duplicated + foreign + resyncs; }
};

struct BenchReport {
  std::string command;  // The subcommand, such as "send".
  std::chrono::nanoseconds duration{0};
  std::size_t clients = 0;
  std::size_t servers = 0;  // The number of servers over which the clients were spread.
  std::size_t nodes = 0;    // The number of nodes in the cluster.
  std::optional<double> rate_per_s;
  std::size_t body_size_bytes = 0;
  load::OperationStats sends;
  load::OperationStats reads;
  std::uint64_t retries = 0;
  std::uint64_t not_started =
      0;  // Operations that were due but never started, because all clients were busy.
  std::string last_error;
  std::chrono::nanoseconds longest_gap{0};
  std::optional<std::chrono::microseconds> cpu;  // The CPU time of all nodes together.
  std::optional<WatchReport> watch;
  std::optional<std::vector<Outage>> outages;

  [[nodiscard]] std::uint64_t acknowledged() const { return sends.acknowledged + reads.acknowledged; }
  [[nodiscard]] std::uint64_t errors() const {
    return sends.errors + reads.errors + (watch ? watch->errors() : 0);
  }
  [[nodiscard]] std::optional<double> cpu_us_per_ack() const;
};

[[nodiscard]] std::vector<std::string> format_report_table(const BenchReport& report);
[[nodiscard]] std::string to_json(const BenchReport& report);

}  // namespace parley::cli
