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
      "\nIt loads the cluster for real: people on it will notice. The disk space that its messages"
      "\ntake stays reserved in the nodes' files when they are deleted, for messages to come.";
  command.options = {{.name = "--seconds",
                      .value_name = "N",
                      .help = into->seconds == 0 ? "How long to measure (default: until Ctrl-C)"
                                                 : "How long to measure (default 10); Ctrl-C ends it early",
                      .parse = number_into(into->seconds, 0.1, kMaxDuration_s)},
                     {.name = "--warmup",
                      .value_name = "N",
                      .help = "Seconds of load before that, not counted (default 2)",
                      .parse = number_into(into->warmup_seconds, 0, 3'600)},
                     {.name = "--body-bytes",
                      .value_name = "N",
                      .help = "Size of each message (default 200)",
                      .parse = count_up_to(into->body_size_bytes, base::kMaxBodyBytes)}};
  command.run = [into](CliContext& context) { return run_bench(context, *into); };
  return command;
}

void add_client_options(Command& command, const BenchOptionsPtr& into) {
  command.options.push_back({.name = "--clients",
                             .value_name = "N",
                             .help = "Clients, each with one operation at a time (default 64)",
                             .parse = count_up_to(into->clients, kMaxClients)});
  command.options.push_back(rate_option(
      into, "Begin N operations a second, whatever the answers take; times count from when each was due"));
}

void add_stale_option(Command& command, const BenchOptionsPtr& into) {
  command.options.push_back({.name = "--stale",
                             .value_name = {},
                             .help = "Read what the node has, without asking the others",
                             .parse = flag_into(into->stale)});
}

BenchOptionsPtr make_bench_options(BenchOptions options) {
  return std::make_shared<BenchOptions>(std::move(options));
}

}  // namespace

void add_bench_command(Command& program) {
  Command& bench =
      add_command(program, "bench", "Measure a running cluster, with accounts made for it and deleted after",
                  "parley --servers 192.0.2.1:7700,192.0.2.2:7700 bench send");
  bench.footer += "\nClients spread over the nodes of --servers: name them all.";

  const auto send = make_bench_options({.kind = BenchKind::send, .name = "send"});
  add_client_options(add_bench_subcommand(bench, send, "Messages: how many are acknowledged, and how fast",
                                          "parley bench send --clients 256\n  parley bench send --rate 1000"),
                     send);

  const auto read = make_bench_options({.kind = BenchKind::read, .name = "read", .reads_percent = 100});
  Command& reading = add_bench_subcommand(bench, read, "Reads of a conversation's newest 20 messages",
                                          "parley bench read --stale");
  add_client_options(reading, read);
  add_stale_option(reading, read);

  const auto mix = make_bench_options({.kind = BenchKind::mix, .name = "mix", .reads_percent = 80});
  Command& mixing = add_bench_subcommand(bench, mix, "Both at once", "parley bench mix --reads 95");
  add_client_options(mixing, mix);
  mixing.options.push_back({.name = "--reads",
                            .value_name = "PERCENT",
                            .help = "How many of all are reads (default 80)",
                            .parse = count_up_to(mix->reads_percent, 99)});
  add_stale_option(mixing, mix);

  const auto watch = make_bench_options({.kind = BenchKind::watch, .name = "watch", .rate_per_s = 100});
  Command& watching = add_bench_subcommand(
      bench, watch, "How soon those who watch see a message, and whether each sees it once",
      "parley bench watch --watchers 1000");
  watching.options.push_back({.name = "--watchers",
                              .value_name = "N",
                              .help = "Open watches (default 100)",
                              .parse = count_up_to(watch->watchers, kMaxClients)});
  watching.options.push_back(
      rate_option(watch, "Messages a second; half of the watchers see each (default 100)"));

  const auto failover =
      make_bench_options({.kind = BenchKind::failover, .name = "failover", .rate_per_s = 500, .seconds = 0});
  Command& failing = add_bench_subcommand(
      bench, failover, "Steady sends, while you kill, freeze or unplug nodes: tells each interruption",
      "parley bench failover --seconds 60");
  failing.options.push_back(rate_option(failover, "Messages a second (default 500)"));
  failing.options.push_back(
      {.name = "--over",
       .value_name = "MS",
       .help = "Tell interruptions from so many milliseconds on (default 50), and each new leader",
       .parse = number_into(failover->min_outage_ms, 1, 60'000)});
}

}  // namespace parley::cli
