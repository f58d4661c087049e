// Defines the options of `bench` and its subcommands send, read, mix, watch and failover.
#include <memory>
#include <string>
#include <utility>

#include "base/limits.h"
#include "cli/args/value_parsers.h"
#include "cli/bench/run_bench.h"
#include "cli/commands/program.h"

namespace parley::cli {
namespace {

constexpr std::uint64_t kMaxClients = 10'000;
constexpr double kMaxRatePerSecond = 1'000'000;
constexpr double kMaxDuration_s = 7 * 24 * 3'600;

using BenchOptionsPtr = std::shared_ptr<BenchOptions>;

Option rate_option(const BenchOptionsPtr& into, const std::string& help) {
  return {.name = "--rate",
          .value_name = "N",
          .help = help,
          .parse = number_into(into->rate_per_s, 0.1, kMaxRatePerSecond)};
}

// Adds the subcommand for one kind of benchmark, with the options that all kinds share.
Command& add_bench_subcommand(Command& bench, const BenchOptionsPtr& into, const std::string& help,
                              const std::string& example) {
  Command& command = add_command(bench, into->name, help, example);
  command.footer +=
      "\nThe benchmark puts real load on the cluster, and its users will notice. Its messages are deleted\n"
      "afterwards, but the nodes keep the disk space and reuse it for new messages.";
  command.options = {{.name = "--seconds",
                      .value_name = "N",
                      .help = into->seconds == 0 ? "Measure for N seconds (default: until Ctrl-C)"
                                                 : "Measure for N seconds (default 10); Ctrl-C stops early",
                      .parse = number_into(into->seconds, 0.1, kMaxDuration_s)},
                     {.name = "--warmup",
                      .value_name = "N",
                      .help = "Run the load for N seconds before measuring (default 2)",
                      .parse = number_into(into->warmup_seconds, 0, 3'600)},
                     {.name = "--body-bytes",
                      .value_name = "N",
                      .help = "The size of each message in bytes (default 200)",
                      .parse = integer_into(into->body_size_bytes, 1, base::kMaxBodyBytes)}};
  set_handler(command, [into](CliContext& context) { return run_bench(context, *into); });
  return command;
}

void add_client_options(Command& command, const BenchOptionsPtr& into) {
  command.options.push_back(
      {.name = "--clients",
       .value_name = "N",
       .help =
           "The number of clients, each running one operation at a time (default 64, or 4096 with --rate)",
       .parse = integer_into(into->clients, 1, kMaxClients)});
  command.options.push_back(rate_option(
      into,
      "Start N operations per second regardless of response times; latency counts from the scheduled start"));
}

void add_stale_option(Command& command, const BenchOptionsPtr& into) {
  command.options.push_back({.name = "--stale",
                             .value_name = {},
                             .help = "Read each node's local state without contacting the other nodes",
                             .parse = flag_into(into->stale)});
}

BenchOptionsPtr make_bench_options(BenchOptions options) {
  return std::make_shared<BenchOptions>(std::move(options));
}

}  // namespace

void add_bench_command(Command& program) {
  Command& bench = add_command(program, "bench",
                               "Benchmark a running cluster, using temporary accounts; "
                               "registration must be open",
                               "parley --servers 192.0.2.1:7700,192.0.2.2:7700 bench send");
  bench.footer += "\nClients are spread over the nodes in --servers, so list all nodes there.";

  const auto send = make_bench_options({.kind = BenchKind::send, .name = "send"});
  add_client_options(
      add_bench_subcommand(bench, send, "Measure the throughput and latency of sending messages",
                           "parley bench send --clients 256\n  parley bench send --rate 1000"),
      send);

  const auto read = make_bench_options({.kind = BenchKind::read, .name = "read", .reads_percent = 100});
  Command& reading = add_bench_subcommand(bench, read, "Measure reads of a conversation's newest 20 messages",
                                          "parley bench read --stale");
  add_client_options(reading, read);
  add_stale_option(reading, read);

  const auto mix = make_bench_options({.kind = BenchKind::mix, .name = "mix", .reads_percent = 80});
  Command& mixing =
      add_bench_subcommand(bench, mix, "Measure a mix of sends and reads", "parley bench mix --reads 95");
  add_client_options(mixing, mix);
  mixing.options.push_back({.name = "--reads",
                            .value_name = "PERCENT",
                            .help = "The percentage of operations that are reads (default 80)",
                            .parse = integer_into(mix->reads_percent, 1, 99)});
  add_stale_option(mixing, mix);

  const auto watch = make_bench_options({.kind = BenchKind::watch, .name = "watch", .rate_per_s = 100});
  Command& watching = add_bench_subcommand(
      bench, watch, "Measure how soon watchers receive a message, and check that each receives it once",
      "parley bench watch --watchers 1000");
  watching.options.push_back({.name = "--watchers",
                              .value_name = "N",
                              .help = "The number of watches to open (default 100)",
                              .parse = integer_into(watch->watchers, 1, kMaxClients)});
  watching.options.push_back(
      rate_option(watch, "Send N messages per second; each reaches half of the watchers (default 100)"));

  const auto failover =
      make_bench_options({.kind = BenchKind::failover, .name = "failover", .rate_per_s = 500, .seconds = 0});
  Command& failing = add_bench_subcommand(
      bench, failover,
      "Send at a steady rate and report each interruption while you kill, freeze or disconnect nodes",
      "parley bench failover --seconds 60");
  failing.options.push_back(rate_option(failover, "Send N messages per second (default 500)"));
  failing.options.push_back(
      {.name = "--over",
       .value_name = "MS",
       .help = "Report interruptions of at least MS milliseconds (default 50), and every leader change",
       .parse = number_into(failover->min_outage_ms, 1, 60'000)});
}

}  // namespace parley::cli
