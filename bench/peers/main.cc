// peer_load puts the same closed-loop load on a running cluster of Parley, etcd or RabbitMQ. Each line on
// stdin describes one load to run, and the program prints its result as one line of JSON. The program waits
// for the next line after each load, so peers.py can keep one peer_load running for each cluster, and measure
// the clusters in turn.
#include <fmt/format.h>
#include <sys/types.h>
#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <expected>
#include <fstream>
#include <functional>
#include <iostream>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "args/program.h"
#include "args/value_parsers.h"
#include "peers/closed_loop.h"
#include "peers/etcd_target.h"
#include "peers/parley_target.h"
#include "peers/rabbitmq_target.h"
#include "peers/target.h"

namespace parley::bench {
namespace {

constexpr std::size_t kMaxClients = 10'000;

struct LoadSpec {
  std::size_t clients = 0;
  std::size_t servers = 0;  // How many of the --servers to use, starting with the first.
  std::size_t writes_per_call = 1;
  Operation operation = Operation::write;
  GrpcClient grpc_client = GrpcClient::lean;
};

struct Flags {
  std::string product;
  std::vector<std::string> servers;
  std::vector<pid_t> processes;
  std::size_t accounts = 64;
  std::size_t body_size_bytes = 200;
  int seconds = 8;
  int warmup_seconds = 2;
};

using TargetFactory = std::function<TargetOrError(const TargetOptions&)>;

// Does the set-up that every load requires, such as creating accounts. Returns a factory for targets. A
// target is the object through which the clients of one load use the chosen product.
std::expected<TargetFactory, std::string> prepare(const Flags& flags) {
  if (flags.product == "etcd") {
    return make_etcd_target;
  }
  if (flags.product == "rabbitmq") {
    if (auto error = declare_queue(flags.servers)) {
      return std::unexpected(std::move(*error));
    }
    return make_rabbitmq_target;
  }
  auto accounts = register_accounts(flags.servers, flags.accounts);
  if (!accounts) {
    return std::unexpected(std::move(accounts.error()));
  }
  return [accounts = std::move(*accounts)](const TargetOptions& target) {
    return make_parley_target(target, accounts);
  };
}

// Returns the user and system time of a process in clock ticks, or -1 if the process does not exist.
long cpu_ticks(pid_t process) {
  std::ifstream file(fmt::format("/proc/{}/stat", process));
  std::stringstream text;
  text << file.rdbuf();
  // utime and stime are the 12th and 13th fields after the process name, which ends at the last ')'.
  const std::string all = text.str();
  std::istringstream words(all.substr(all.rfind(')') + 1));
  std::string word;
  for (int i = 1; i <= 11; ++i) {
    words >> word;
  }
  long user = 0;
  long system = 0;
  return words >> user >> system ? user + system : -1;
}

// Returns the total CPU time of the processes in microseconds, or -1 if any of them has exited.
double cpu_us(const std::vector<pid_t>& processes) {
  long ticks = 0;
  for (const pid_t process : processes) {
    const long process_ticks = cpu_ticks(process);
    if (process_ticks < 0) {
      return -1;
    }
    ticks += process_ticks;
  }
  return static_cast<double>(ticks) * 1e6 / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

// Returns the CPU time of this process in microseconds. The clock ticks that /proc reports would be too
// coarse, because the lean gRPC client (lean_grpc_target.h) uses very little CPU time.
double own_cpu_us() { return static_cast<double>(std::clock()) * 1e6 / CLOCKS_PER_SEC; }

// Runs one load and prints its result. Returns an error message on failure.
std::optional<std::string> measure_load(const Flags& flags, const LoadSpec& load,
                                        const TargetFactory& make_target) {
  const auto first_server = flags.servers.begin();
  const auto target =
      make_target({.servers = {first_server, first_server + static_cast<std::ptrdiff_t>(load.servers)},
                   .clients = load.clients,
                   .body_size_bytes = flags.body_size_bytes,
                   .writes_per_call = load.writes_per_call,
                   .operation = load.operation,
                   .grpc_client = load.grpc_client});
  if (!target) {
    return target.error();
  }
  ClosedLoop loop(**target, load.clients);
  (void)loop.run(std::chrono::seconds(flags.warmup_seconds));
  const double before_us = cpu_us(flags.processes);
  const double own_before_us = own_cpu_us();
  RunResult result = loop.run(std::chrono::seconds(flags.seconds));
  const double after_us = cpu_us(flags.processes);
  const double own_us = own_cpu_us() - own_before_us;
  if (before_us < 0 || after_us < 0) {
    return "a node exited under load";
  }
  const std::string failures =
      fmt::format("{} attempts failed; last error: {}", result.failed, result.last_error);
  if (result.latencies.empty()) {
    return fmt::format("nothing was acknowledged within {} s; {}", flags.seconds, failures);
  }
  if (result.failed > 0) {
    fmt::print(stderr, "{}\n", failures);
  }
  const auto operations = static_cast<double>(result.latencies.size() * load.writes_per_call);
  fmt::print(R"({{"operations_per_s": {:.1f}, "p50_ms": {:.3f}, "p99_ms": {:.3f}, "cpu_us": {:.1f}, )"
             R"("clients_cpu_us": {:.2f}, "failed": {}}})"
             "\n",
             operations / std::chrono::duration<double>(result.length).count(), result.quantile_ms(0.5),
             result.quantile_ms(0.99), (after_us - before_us) / operations, own_us / operations,
             result.failed);
  std::fflush(stdout);
  return std::nullopt;
}

// Parses a line of the form "CLIENTS SERVERS WRITES [read] [stock]". Returns nullopt if it is malformed or
// out of range.
std::optional<LoadSpec> parse_load(const std::string& text, const Flags& flags) {
  std::istringstream words(text);
  LoadSpec load;
  words >> load.clients >> load.servers >> load.writes_per_call;
  if (!words) {
    return std::nullopt;
  }
  for (std::string word; words >> word;) {
    if (word == "read" && load.writes_per_call == 1 && flags.product != "rabbitmq") {
      load.operation = Operation::read;
    } else if (word == "stock") {
      load.grpc_client = GrpcClient::stock;
    } else {
      return std::nullopt;
    }
  }
  const bool is_in_range = load.clients >= 1 && load.clients <= kMaxClients && load.servers >= 1 &&
                           load.servers <= flags.servers.size() && load.writes_per_call >= 1 &&
                           (load.writes_per_call == 1 || flags.product == "parley");
  return is_in_range ? std::optional(load) : std::nullopt;
}

// Runs loads until stdin ends. Returns an error message on failure.
std::optional<std::string> run(const Flags& flags) {
  const auto make_target = prepare(flags);
  if (!make_target) {
    return make_target.error();
  }
  fmt::print("ready\n");
  std::fflush(stdout);
  std::string line;
  while (std::getline(std::cin, line)) {
    const auto load = parse_load(line, flags);
    if (!load) {
      return fmt::format(
          "invalid load '{}': expected CLIENTS SERVERS WRITES [read] [stock], with at most {} servers and "
          "{} clients",
          line, flags.servers.size(), kMaxClients);
    }
    if (auto error = measure_load(flags, *load, *make_target)) {
      return error;
    }
  }
  return std::nullopt;
}

args::Command describe_program(Flags& flags) {
  return {
      .name = "peer_load",
      .help = "Generates load on a running cluster of Parley or a comparable product; see peers.py.",
      .footer =
          "Each input line describes one load as CLIENTS SERVERS WRITES: the number of clients,\nthe "
          "number of servers that they use, and the number of writes per call.\nThe word 'read' after them "
          "selects linearizable reads of 20 values instead of writes.\nThe word 'stock' selects "
          "gRPC's own C++ client instead of the lean one.",
      .options = {{.name = "--product",
                   .value_name = "NAME",
                   .help = "The product that the servers run: parley, etcd or rabbitmq (required)",
                   .parse = args::choice_into(flags.product, {"parley", "etcd", "rabbitmq"}),
                   .is_required = true},
                  {.name = "--servers",
                   .value_name = "HOST:PORT,...",
                   .help = "Addresses of the nodes (required)",
                   .parse = args::list_of(args::words_into(flags.servers)),
                   .is_repeatable = true,
                   .arity = args::Arity::many,
                   .is_required = true},
                  {.name = "--processes",
                   .value_name = "PID,...",
                   .help = "Process ids of the nodes, to measure their CPU time",
                   .parse = args::integers_into(flags.processes, 1),
                   .is_repeatable = true,
                   .arity = args::Arity::many},
                  {.name = "--accounts",
                   .value_name = "N",
                   .help = "Number of Parley accounts that the clients share, up to 10000",
                   .parse = args::integer_into(flags.accounts, 1, 10'000)},
                  {.name = "--body-bytes",
                   .value_name = "N",
                   .help = "Payload size of each operation, from 1 to 16384",
                   .parse = args::integer_into(flags.body_size_bytes, 1, 16'384)},
                  {.name = "--seconds",
                   .value_name = "N",
                   .help = "Time to measure each load",
                   .parse = args::integer_into(flags.seconds, 1, 86'400)},
                  {.name = "--warmup-seconds",
                   .value_name = "N",
                   .help = "Warm-up time per load",
                   .parse = args::integer_into(flags.warmup_seconds, 0, 86'400)}}};
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  parley::bench::Flags flags;
  return parley::args::run_program(parley::bench::describe_program(flags), argc, argv,
                                   [&flags](const parley::args::ParsedCommandLine&) {
                                     if (const auto error = parley::bench::run(flags)) {
                                       fmt::print(stderr, "{}\n", *error);
                                       return EXIT_FAILURE;
                                     }
                                     return EXIT_SUCCESS;
                                   });
}
