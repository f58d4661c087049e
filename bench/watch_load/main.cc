// watch_load starts a local cluster and opens many watch streams over HTTP to one of its nodes. It measures
// the node's memory use per stream, and how long an event takes to reach the last stream. With --kill, it
// kills that node and checks that all streams resume at other nodes. It counts every event of every stream,
// and fails if any is missing or repeated.
#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "args/program.h"
#include "args/value_parsers.h"
#include "base/os/temporary_folder.h"
#include "base/text/terminal_escaping.h"
#include "bench/load/local_cluster.h"
#include "load/leader_poller.h"
#include "load/load_generator.h"
#include "load/temporary_accounts.h"
#include "load/watcher_pool.h"

namespace parley::bench {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kTimeout{120};
constexpr std::size_t kSenders = 10;
constexpr int kSettle_ms = 3'000;  // Long enough for every stream to get a heartbeat.

struct Flags {
  std::string program;
  std::size_t nodes = 3;
  std::size_t streams = 5'000;
  std::size_t accounts = 100;
  std::size_t messages = 400;
  int interval_ms = 10;
  bool watch_leader = false;
  bool kill = false;
};

int fail(const std::string& reason) {
  fmt::print(stderr, "watch_load: {}\n", base::escape_line(reason));
  return EXIT_FAILURE;
}

void print_line(const std::string& line) {
  fmt::print("{}\n", line);
  std::fflush(stdout);
}

double ms(Clock::duration duration) { return std::chrono::duration<double, std::milli>(duration).count(); }

void print_latencies(const load::DeliveryTracker& deliveries) {
  const load::Histogram& from_ack = deliveries.from_ack_to_last();
  const load::Histogram& from_send = deliveries.from_send_to_last();
  print_line(
      fmt::format("latency to the last watcher, over {} messages: from the acknowledgement p50 {:.2f} ms, "
                  "p99 {:.2f} ms; from the start of the send p50 {:.2f} ms, p99 {:.2f} ms",
                  from_send.count(), from_ack.quantile_ms(0.5), from_ack.quantile_ms(0.99),
                  from_send.quantile_ms(0.5), from_send.quantile_ms(0.99)));
}

// Prints the event counts. Returns true if every stream received exactly the events that it should have.
bool print_tally(const Flags& flags, const load::WatcherPool& watchers) {
  const load::DeliveryTracker deliveries = watchers.deliveries();
  const load::WatcherStats watcher_stats = watchers.stats();
  print_line(fmt::format(
      "{} events counted over {} streams of {} accounts: missing {}, repeated {}, unexpected {}, resync {}",
      deliveries.events(), flags.streams, flags.accounts, deliveries.missing(), watcher_stats.repeated,
      watcher_stats.foreign, watcher_stats.resyncs));
  return deliveries.missing() + watcher_stats.repeated + watcher_stats.foreign + watcher_stats.resyncs == 0;
}

// Returns the leader's index. Polls, because there is no leader during an election.
std::optional<std::size_t> find_leader(client::Client& client, const LocalCluster& cluster) {
  const Clock::time_point end = Clock::now() + kTimeout;
  while (Clock::now() < end) {
    const auto leader_info = load::query_leader(client);
    if (const auto leader = leader_info ? cluster.find(leader_info->address) : std::nullopt) {
      return leader;
    }
    ::poll(nullptr, 0, 100);
  }
  return std::nullopt;
}

// Sends all messages and waits for their delivery. With --kill, kills the watched node halfway through.
// Returns the exit code.
int send_and_await_delivery(const Flags& flags, LocalCluster& cluster, std::size_t watched,
                            load::LoadGenerator& load, const load::WatcherPool& watchers) {
  load::LoadStats stats(Clock::now());
  Clock::time_point killed_at{};
  while (!load.is_finished()) {
    if (flags.kill && killed_at == Clock::time_point{} && stats.sends.acknowledged >= flags.messages / 2) {
      killed_at = Clock::now();
      cluster.send_kill(watched);
    }
    load.run_until(Clock::now() + std::chrono::milliseconds(flags.interval_ms), stats);
  }
  if (stats.sends.errors > 0) {
    return fail(fmt::format("{} sends failed: {}", stats.sends.errors, stats.last_error));
  }
  const Clock::time_point all_sent_at = Clock::now();
  // Events that do not arrive within kTimeout are reported as missing.
  const bool all_delivered = watchers.wait_delivered(kTimeout);
  const Clock::time_point all_delivered_at = Clock::now();
  const bool all_served = all_delivered && watchers.wait_served(kTimeout);
  const load::WatcherStats watcher_stats = watchers.stats();
  if (flags.kill) {
    const load::Histogram& resumed = watcher_stats.resume_times;
    print_line(fmt::format(
        "node {} was killed while serving {} streams: {} resumed on other nodes after p50 {:.0f} ms, p99 "
        "{:.0f} ms, max {:.0f} ms; the last message was sent {:.0f} ms after the kill, and all events were "
        "delivered {:.0f} ms later",
        watched + 1, flags.streams, resumed.count(), resumed.quantile_ms(0.5), resumed.quantile_ms(0.99),
        resumed.quantile_ms(1), ms(all_sent_at - killed_at), ms(all_delivered_at - all_sent_at)));
  }
  return all_served
             ? EXIT_SUCCESS
             : fail(fmt::format("{} events are missing, {} of {} streams are served; last disconnect: {}",
                                watchers.deliveries().missing(), watcher_stats.served, flags.streams,
                                watcher_stats.last_loss_reason));
}

void print_streams(const Flags& flags, std::size_t watched, double opened_ms, std::size_t before_bytes,
                   std::size_t after_bytes) {
  print_line(
      fmt::format("{} streams of {} accounts on node {} ({}) of {}: opened in {:.0f} ms; the node's memory "
                  "grew from {:.1f} MiB to {:.1f} MiB, {:.1f} KiB per stream",
                  flags.streams, flags.accounts, watched + 1,
                  flags.watch_leader ? "the leader" : "a follower", flags.nodes, opened_ms,
                  static_cast<double>(before_bytes) / 1048576, static_cast<double>(after_bytes) / 1048576,
                  (static_cast<double>(after_bytes) - static_cast<double>(before_bytes)) / 1024 /
                      static_cast<double>(flags.streams)));
}

int measure(const Flags& flags, LocalCluster& cluster) {
  const std::vector<base::Address> servers = cluster.client_addresses();
  client::Client client({.servers = servers, .timeout = kTimeout});
  load::TemporaryAccounts accounts(client, "watch");
  if (const auto error = accounts.create(flags.accounts, {})) {
    return fail(error->message);
  }
  client.set_token(accounts.all().front().token);
  const auto leader = find_leader(client, cluster);
  if (!leader) {
    return fail("no node reports a leader");
  }
  const std::size_t watched = flags.watch_leader ? *leader : (*leader + 1) % flags.nodes;
  const std::size_t before_bytes = cluster.resident_size_bytes(watched);
  const Clock::time_point start = Clock::now();
  load::WatcherPool watchers(
      {.servers = servers, .accounts = accounts.all(), .streams = flags.streams, .server = watched});
  if (!watchers.wait_served(kTimeout)) {
    return fail(fmt::format("only {} of {} streams are served after {} s; last disconnect: {}",
                            watchers.stats().served, flags.streams, kTimeout.count(),
                            watchers.stats().last_loss_reason));
  }
  const double opened_ms = ms(Clock::now() - start);
  ::poll(nullptr, 0, kSettle_ms);
  print_streams(flags, watched, opened_ms, before_bytes, cluster.resident_size_bytes(watched));
  load::LoadGenerator load(
      {.servers = servers,
       .accounts = accounts.all(),
       .clients = kSenders,
       .rate_per_s = 1000.0 / flags.interval_ms,
       .max_operations = flags.messages,
       .timeout = kTimeout,
       .on_sent = [&watchers](const load::AcknowledgedSend& sent) { watchers.on_sent(sent); }});
  int code = send_and_await_delivery(flags, cluster, watched, load, watchers);
  if (!flags.kill) {
    print_latencies(watchers.deliveries());
  }
  if (!print_tally(flags, watchers)) {
    code = EXIT_FAILURE;
  }
  return code;
}

int run(const Flags& flags) {
  if (!load::WatcherPool::raise_file_limit_for(flags.streams)) {
    return fail(fmt::format(
        "{} open files are needed, which exceeds the limit; raise it (ulimit -Hn) or lower --streams",
        flags.streams + load::WatcherPool::kReservedDescriptors));
  }
  const auto folder = base::TemporaryFolder::create("parley-watch");
  if (!folder) {
    return fail(folder.error());
  }
  auto cluster = LocalCluster::start(flags.program, folder->path(), flags.nodes);
  return cluster ? measure(flags, *cluster) : fail(cluster.error());
}

args::Command describe_program(Flags& flags) {
  return {.name = "watch_load",
          .help = "Measures HTTP watch streams on one node of a local cluster, and checks every event.",
          .options = {{.name = "--parleyd",
                       .value_name = "PATH",
                       .help = "Path of parleyd (default: next to this program)",
                       .parse = args::path_into(flags.program)},
                      {.name = "--nodes",
                       .value_name = "N",
                       .help = "Number of nodes to start, from 2 to 7",
                       .parse = args::integer_into(flags.nodes, 2, 7)},
                      {.name = "--streams",
                       .value_name = "N",
                       .help = "Number of watch streams, all on one node, up to 50000",
                       .parse = args::integer_into(flags.streams, 1, 50'000)},
                      {.name = "--accounts",
                       .value_name = "N",
                       .help = "Number of accounts to spread the streams over, from 2 to 10000",
                       .parse = args::integer_into(flags.accounts, 2, 10'000)},
                      {.name = "--messages",
                       .value_name = "N",
                       .help = "Number of messages to send",
                       .parse = args::integer_into(flags.messages, 0)},
                      {.name = "--interval-ms",
                       .value_name = "N",
                       .help = "Interval between messages, from 1 to 10000",
                       .parse = args::integer_into(flags.interval_ms, 1, 10'000)},
                      {.name = "--leader",
                       .help = "Watch on the leader (default: on a follower)",
                       .parse = args::flag_into(flags.watch_leader)},
                      {.name = "--kill",
                       .help = "Kill the watched node halfway, so that all streams resume elsewhere",
                       .parse = args::flag_into(flags.kill)}}};
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  parley::bench::Flags flags;
  flags.program = (std::filesystem::path(argv[0]).parent_path() / "parleyd").string();
  return parley::args::run_program(
      parley::bench::describe_program(flags), argc, argv,
      [&flags](const parley::args::ParsedCommandLine&) { return parley::bench::run(flags); });
}
