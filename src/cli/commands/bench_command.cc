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

constexpr std::uint64_t kMostClients = 10'000;
constexpr double kMostPerSecond = 1'000'000;
constexpr double kLongest_s = 7 * 24 * 3'600;

using BenchOptionsPtr = std::shared_ptr<BenchOptions>;

Option rate_option(const BenchOptionsPtr& into, const std::string& about) {
  return {.name = "--rate",
          .value = "N",
          .about = about,
          .take = number_into(into->rate_per_s, 0.1, kMostPerSecond)};
}

// Adds the subcommand for one kind of benchmark, with the options that all kinds share.
Command& add_kind(Command& bench, const BenchOptionsPtr& into, const std::string& about,
                  const std::string& example) {
  Command& command = add_command(bench, into->name, about, example);
  command.footer +=
      "\nIt loads the cluster for real: people on it will notice. The disk space that its messages"
      "\ntake stays reserved in the nodes' files when they are deleted, for messages to come.";
  command.options = {{.name = "--seconds",
                      .value = "N",
                      .about = into->seconds == 0 ? "How long to measure (default: until Ctrl-C)"
                                                  : "How long to measure (default 10); Ctrl-C ends it early",
                      .take = number_into(into->seconds, 0.1, kLongest_s)},
                     {.name = "--warmup",
                      .value = "N",
                      .about = "Seconds of load before that, not counted (default 2)",
                      .take = number_into(into->warmup_seconds, 0, 3'600)},
                     {.name = "--body-bytes",
                      .value = "N",
                      .about = "Size of each message (default 200)",
                      .take = count_up_to(into->body_size_bytes, base::kMaxBodyBytes)}};
  command.run = [into](Session& session) { return run_bench(session, *into); };
  return command;
}

void add_clients(Command& command, const BenchOptionsPtr& into) {
  command.options.push_back({.name = "--clients",
                             .value = "N",
                             .about = "Clients, each with one operation at a time (default 64)",
                             .take = count_up_to(into->clients, kMostClients)});
  command.options.push_back(rate_option(
      into, "Begin N operations a second, whatever the answers take; times count from when each was due"));
}

void add_stale(Command& command, const BenchOptionsPtr& into) {
  command.options.push_back({.name = "--stale",
                             .value = {},
                             .about = "Read what the node has, without asking the others",
                             .take = flag_into(into->stale)});
}

BenchOptionsPtr kind(BenchOptions options) { return std::make_shared<BenchOptions>(std::move(options)); }

}  // namespace

void add_bench_command(Command& program) {
  Command& bench =
      add_command(program, "bench", "Measure a running cluster, with accounts made for it and deleted after",
                  "parley --servers 192.0.2.1:7700,192.0.2.2:7700 bench send");
  bench.footer += "\nClients spread over the nodes of --servers: name them all.";

  const auto send = kind({.kind = BenchKind::send, .name = "send"});
  add_clients(add_kind(bench, send, "Messages: how many are acknowledged, and how fast",
                       "parley bench send --clients 256\n  parley bench send --rate 1000"),
              send);

  const auto read = kind({.kind = BenchKind::read, .name = "read", .reads_percent = 100});
  Command& reading =
      add_kind(bench, read, "Reads of a conversation's newest 20 messages", "parley bench read --stale");
  add_clients(reading, read);
  add_stale(reading, read);

  const auto mix = kind({.kind = BenchKind::mix, .name = "mix", .reads_percent = 80});
  Command& mixing = add_kind(bench, mix, "Both at once", "parley bench mix --reads 95");
  add_clients(mixing, mix);
  mixing.options.push_back({.name = "--reads",
                            .value = "PERCENT",
                            .about = "How many of all are reads (default 80)",
                            .take = count_up_to(mix->reads_percent, 99)});
  add_stale(mixing, mix);

  const auto watch = kind({.kind = BenchKind::watch, .name = "watch", .rate_per_s = 100});
  Command& watching =
      add_kind(bench, watch, "How soon those who watch see a message, and whether each sees it once",
               "parley bench watch --watchers 1000");
  watching.options.push_back({.name = "--watchers",
                              .value = "N",
                              .about = "Open watches (default 100)",
                              .take = count_up_to(watch->watchers, kMostClients)});
  watching.options.push_back(
      rate_option(watch, "Messages a second; half of the watchers see each (default 100)"));

  const auto failover =
      kind({.kind = BenchKind::failover, .name = "failover", .rate_per_s = 500, .seconds = 0});
  Command& failing = add_kind(bench, failover,
                              "Steady sends, while you kill, freeze or unplug nodes: tells each interruption",
                              "parley bench failover --seconds 60");
  failing.options.push_back(rate_option(failover, "Messages a second (default 500)"));
  failing.options.push_back(
      {.name = "--over",
       .value = "MS",
       .about = "Tell interruptions from so many milliseconds on (default 50), and each new leader",
       .take = number_into(failover->over_ms, 1, 60'000)});
}

}  // namespace parley::cli
