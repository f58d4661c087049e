// watch_clients holds tens of thousands of watches with little CPU time, and checks every message
// that they receive. tests/operating/watchers/watch_clients.py controls it with these lines on stdin:
//
//   watch TOKEN DESTINATION   adds a watch for TOKEN's account, which expects the messages to DESTINATION
//   wait MESSAGES HEARTBEATS  waits until all watches are served, and have received a total of MESSAGES
//                             messages since the start and HEARTBEATS heartbeats since this command. It
//                             gives up after a minute. Whether or not it gave up, it then prints a report
//                             with counters and timestamps, as one line of JSON
//
// DESTINATION names a room or a recipient (see watcher.h). A watch is "served" if it is open and has received
// a response.
//
// The timestamps in a report come from CLOCK_MONOTONIC, so another process can compare them with its own.
// "first_message_ns" is the arrival time of the first message since the previous report.
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "args/program.h"
#include "args/value_parsers.h"
#include "bench/watch_clients/loopback_baseline.h"
#include "bench/watch_clients/watcher_crowd.h"

namespace parley::bench {
namespace {

struct Flags {
  std::vector<std::uint16_t> ports;
  std::size_t connections = 1;
  bool uses_tls = false;
  bool uses_http1 = false;
  bool is_baseline = false;
};

void wait_and_print_totals(WatcherCrowd& crowd, std::uint64_t messages, std::uint64_t further_heartbeats) {
  const WatchTally& tally = crowd.tally();
  const std::uint64_t heartbeats = tally.heartbeats + further_heartbeats;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while ((!crowd.are_all_served() || tally.messages < messages || tally.heartbeats < heartbeats) &&
         std::chrono::steady_clock::now() < deadline) {
    crowd.poll();
  }
  fmt::print(R"({{"served":{},"messages":{},"heartbeats":{},"missed":{},"repeated":{},"unexpected":{},)"
             R"("failed_connections":{},"first_message_ns":{},"last_message_ns":{},"last_served_ns":{}}})"
             "\n",
             tally.served, tally.messages, tally.heartbeats, tally.missed, tally.repeated, tally.unexpected,
             crowd.failed_connections(), tally.first_message_at.time_since_epoch().count(),
             tally.last_message_at.time_since_epoch().count(),
             tally.last_served_at.time_since_epoch().count());
  std::fflush(stdout);
  crowd.forget_first_message();
}

// Keeps the watches running until the next command arrives. Returns nullopt at the end of the input.
std::optional<std::string> next_command(WatcherCrowd& crowd) {
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN};
  while (std::cin.rdbuf()->in_avail() == 0 && ::poll(&input, 1, 0) == 0) {
    crowd.poll();
  }
  std::string command;
  return std::cin >> command ? std::optional(command) : std::nullopt;
}

int run(const Flags& flags) {
  if (flags.is_baseline) {
    const FanOutTimes times = measure_loopback_fan_out(flags.connections);
    fmt::print(R"({{"elapsed_ns":{},"writer_cpu_ns":{},"reader_cpu_ns":{}}})"
               "\n",
               times.elapsed.count(), times.writer_cpu.count(), times.reader_cpu.count());
    return EXIT_SUCCESS;
  }
  if (flags.ports.empty()) {
    fmt::print(stderr, "watch_clients: pass --ports or --baseline\n");
    return args::kUsageExitCode;
  }
  std::ios::sync_with_stdio(false);  // in_avail() sees buffered input only if std::cin has its own buffer.
  // The clients do not verify certificates, because that would take CPU time from the nodes on this machine.
  WatcherCrowd crowd(
      flags.ports, flags.connections,
      {.is_http1 = flags.uses_http1,
       .tls = flags.uses_tls ? std::optional(tls::Context::for_unverified_client()) : std::nullopt});
  while (const auto command = next_command(crowd)) {
    std::string token;
    std::string destination;
    std::uint64_t messages = 0;
    std::uint64_t heartbeats = 0;
    if (command == "watch" && std::cin >> token >> destination) {
      crowd.add_watcher(token, destination);
    } else if (command == "wait" && std::cin >> messages >> heartbeats) {
      wait_and_print_totals(crowd, messages, heartbeats);
    } else {
      fmt::print(stderr, "watch_clients: invalid command on standard input\n");
      return EXIT_FAILURE;
    }
    std::cin.ignore();  // Skips the end of the line.
  }
  return EXIT_SUCCESS;
}

args::Command describe_program(Flags& flags) {
  return {.name = "watch_clients",
          .help = "Holds many watches for `./dev soak watchers`, and checks every message.",
          .options = {{.name = "--ports",
                       .value_name = "LIST",
                       .help = "HTTP ports of the nodes on 127.0.0.1; all watches start at the first",
                       .parse = args::integers_into(flags.ports, 1)},
                      {.name = "--connections",
                       .value_name = "N",
                       .help = "Number of connections to spread the watches over",
                       .parse = args::integer_into(flags.connections, 1, 1'000'000)},
                      {.name = "--tls", .help = "Connect with TLS", .parse = args::flag_into(flags.uses_tls)},
                      {.name = "--http1",
                       .help = "Use HTTP/1.1 instead of HTTP/2, with one watch on each connection",
                       .parse = args::flag_into(flags.uses_http1)},
                      {.name = "--baseline",
                       .help = "Only print the times that bare sockets need for one event each",
                       .parse = args::flag_into(flags.is_baseline)}}};
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  parley::bench::Flags flags;
  return parley::args::run_program(
      parley::bench::describe_program(flags), argc, argv,
      [&flags](const parley::args::ParsedCommandLine&) { return parley::bench::run(flags); });
}
