// parley_load measures the throughput, latency and CPU cost of sends to a cluster. With --kills, it measures
// the outage after the leader is killed. With --delete, it measures how deleting a large account affects
// other sends. It starts its own local cluster unless --servers names a running one.
#include <fmt/format.h>
#include <sys/resource.h>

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
#include "bench/load/account_deletion.h"
#include "bench/load/local_cluster.h"
#include "load/leader_poller.h"
#include "load/load_generator.h"
#include "load/temporary_accounts.h"

namespace parley::bench {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kTimeout{30};
constexpr std::size_t kDefaultClients = 64;

struct Flags {
  std::vector<std::string> servers;
  std::string program;
  std::size_t nodes = 3;
  std::vector<std::size_t> clients;
  int seconds = 10;
  int warmup_seconds = 3;
  int repeats = 1;
  std::size_t body_size_bytes = 200;
  int kills = 0;
  // If true, --kills freezes the leader with SIGSTOP, and kills it only after the outage has been measured.
  bool freeze_leader = false;
  std::size_t deleted_messages = 0;
};

std::chrono::milliseconds own_cpu_time() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto ms = [](const timeval& time) { return time.tv_sec * 1000 + time.tv_usec / 1000; };
  return std::chrono::milliseconds(ms(usage.ru_utime) + ms(usage.ru_stime));
}

double ms(std::chrono::nanoseconds duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

// The cluster under test, and the clients that load it.
struct TestBed {
  client::Client& client;
  std::string token;  // The token of `client`.
  load::LoadGenerator& load;
  LocalCluster* cluster = nullptr;  // Null for a cluster given by --servers.
};

load::LoadStats run_for(load::LoadGenerator& load, std::chrono::milliseconds length) {
  const Clock::time_point start = Clock::now();
  load::LoadStats stats(start);
  load.run_until(start + length, stats);
  return stats;
}

void measure_throughput(const Flags& flags, std::size_t clients, const TestBed& test_bed) {
  const LocalCluster* const cluster = test_bed.cluster;
  const auto before = load::query_leader(test_bed.client);
  const auto nodes_cpu = cluster != nullptr ? cluster->cpu_time() : std::chrono::milliseconds(0);
  const auto own_cpu = own_cpu_time();
  const Clock::time_point start = Clock::now();
  const load::LoadStats stats = run_for(test_bed.load, std::chrono::seconds(flags.seconds));
  const Clock::time_point ended = Clock::now();
  const load::OperationStats& sends = stats.sends;
  const double seconds = std::chrono::duration<double>(ended - start).count();
  const double acknowledged = static_cast<double>(std::max<std::uint64_t>(sends.acknowledged, 1));
  const auto per_send_us = [acknowledged](std::chrono::milliseconds time) {
    return static_cast<double>(time.count()) * 1000.0 / acknowledged;
  };
  // With --servers, print the number of listed servers and not of nodes, because the list need not name every
  // node.
  const std::string target = cluster != nullptr ? fmt::format("{} nodes", flags.nodes)
                                                : fmt::format("{} servers", flags.servers.size());
  fmt::print("{}, {:4} clients: {:7.0f} sends/s  p50 {:6.2f} ms  p99 {:6.2f} ms  longest gap {:5.0f} ms",
             target, clients, static_cast<double>(sends.acknowledged) / seconds,
             sends.latencies.quantile_ms(0.5), sends.latencies.quantile_ms(0.99),
             ms(stats.gaps.longest(ended)));
  if (cluster != nullptr) {
    fmt::print("  CPU per send: nodes {:4.0f} us, load {:3.0f} us",
               per_send_us(cluster->cpu_time() - nodes_cpu), per_send_us(own_cpu_time() - own_cpu));
  }
  const auto after = load::query_leader(test_bed.client);
  const std::string elections = before && after ? std::to_string(after->term - before->term) : "unknown";
  fmt::print("  elections {}  retries {}{}{}\n", elections, stats.retries,
             stats.last_error.empty() ? "" : ", last error: ", base::escape_line(stats.last_error));
  std::fflush(stdout);
}

// Runs the load after a failure until 1,000 sends are acknowledged or kTimeout has passed, and returns the
// longest time without an acknowledgement. The first acknowledgements do not prove that the cluster has
// recovered, because each client has one send in flight that may have been committed before the failure. With
// fewer than 1,000 clients, the 1,000 acknowledged sends must include some that began after the failure.
std::chrono::nanoseconds measure_gap(load::LoadGenerator& load) {
  const Clock::time_point start = Clock::now();
  load::LoadStats stats(start);
  while (stats.sends.acknowledged < 1'000 && Clock::now() < start + kTimeout) {
    load.run_until(Clock::now() + std::chrono::milliseconds(100), stats);
  }
  return stats.gaps.longest(Clock::now());
}

// Runs the load until `node` has applied the position that the cluster had reached 100 ms earlier. Returns
// false on timeout.
bool load_until_caught_up(const TestBed& test_bed, std::size_t node) {
  const Clock::time_point deadline = Clock::now() + kTimeout;
  while (Clock::now() < deadline) {
    const auto others = load::query_leader(test_bed.client);
    (void)run_for(test_bed.load, std::chrono::milliseconds(100));
    client::Client node_client({.servers = {test_bed.cluster->client_addresses().at(node)},
                                .timeout = std::chrono::milliseconds(50)});
    node_client.set_token(test_bed.token);
    if (const auto leader_info = load::query_leader(node_client);
        leader_info && others && leader_info->node != 0 && leader_info->applied >= others->applied) {
      return true;
    }
  }
  return false;
}

// Repeatedly kills the leader under load. For each kill, prints the longest time without an acknowledgement.
int measure_failover(const Flags& flags, const TestBed& test_bed) {
  LocalCluster& cluster = *test_bed.cluster;
  std::vector<double> gaps_ms;
  (void)run_for(test_bed.load, std::chrono::seconds(flags.warmup_seconds));
  for (int i = 0; i < flags.kills; ++i) {
    std::optional<std::size_t> leader;
    load::LeaderInfo leader_info;
    for (int tries = 0; !leader && tries < 100; ++tries) {
      (void)run_for(test_bed.load, std::chrono::milliseconds(100));
      leader_info = load::query_leader(test_bed.client).value_or(load::LeaderInfo());
      leader = cluster.find(leader_info.address);
    }
    if (!leader) {
      fmt::print(stderr, "no leader is known after 10 s\n");
      return EXIT_FAILURE;
    }
    // Run the load up to the moment of the kill, so that sends are in flight when the leader dies.
    (void)run_for(test_bed.load, std::chrono::milliseconds(500));
    flags.freeze_leader ? cluster.freeze(*leader) : cluster.send_kill(*leader);
    gaps_ms.push_back(ms(measure_gap(test_bed.load)));
    fmt::print("{:3}: node {} was leader in term {}, gap {:5.0f} ms\n", i + 1, *leader + 1, leader_info.term,
               gaps_ms.back());
    std::fflush(stdout);
    cluster.kill_and_wait(*leader);
    cluster.restart(*leader);
    if (!load_until_caught_up(test_bed, *leader)) {
      fmt::print(stderr, "node {} has not caught up after {} s\n", *leader + 1, kTimeout.count());
      return EXIT_FAILURE;
    }
  }
  std::ranges::sort(gaps_ms);
  fmt::print("leader {} {} times: gap median {:.0f} ms, min {:.0f} ms, max {:.0f} ms\n",
             flags.freeze_leader ? "frozen" : "killed", gaps_ms.size(), gaps_ms[gaps_ms.size() / 2],
             gaps_ms.front(), gaps_ms.back());
  return EXIT_SUCCESS;
}

int measure_with(const std::vector<load::Account>& accounts, const Flags& flags,
                 const std::vector<base::Address>& servers, client::Client& client, LocalCluster* cluster) {
  client.set_token(accounts.front().token);
  load::LoadGenerator load({.servers = servers,
                            .accounts = accounts,
                            .clients = accounts.size(),
                            .body_size_bytes = flags.body_size_bytes,
                            .timeout = kTimeout});
  const TestBed test_bed{.client = client, .token = accounts.front().token, .load = load, .cluster = cluster};
  if (flags.kills > 0 && cluster != nullptr) {
    return measure_failover(flags, test_bed);
  }
  if (flags.deleted_messages > 0) {
    const DeletionOptions deletion{.messages = flags.deleted_messages,
                                   .phase_length = std::chrono::seconds(flags.seconds)};
    return measure_deletion(deletion, client, load) ? EXIT_SUCCESS : EXIT_FAILURE;
  }
  (void)run_for(load, std::chrono::seconds(flags.warmup_seconds));
  for (int i = 0; i < flags.repeats; ++i) {
    measure_throughput(flags, accounts.size(), test_bed);
  }
  return EXIT_SUCCESS;
}

int measure(const Flags& flags, std::size_t clients, const std::vector<base::Address>& servers,
            LocalCluster* cluster) {
  client::Client client({.servers = servers, .timeout = kTimeout});
  load::TemporaryAccounts accounts(client, "load");
  int code = EXIT_FAILURE;
  if (const auto error = accounts.create(clients, {})) {
    fmt::print(stderr, "could not create all accounts within {} s: {}\n", kTimeout.count(),
               base::escape_line(error->message));
  } else {
    code = measure_with(accounts.all(), flags, servers, client, cluster);
  }
  if (cluster == nullptr) {  // A local cluster needs no clean-up, because its whole folder is deleted.
    for (const load::LeftoverAccount& leftover : accounts.remove({.timeout = kTimeout})) {
      fmt::print(stderr, "could not confirm that the test account {} (password {}) was deleted\n",
                 leftover.name, leftover.password);
    }
  }
  return code;
}

int run(const Flags& flags) {
  std::vector<base::Address> servers;
  for (const std::string& text : flags.servers) {
    const auto address = base::parse_address(text);
    if (!address) {
      fmt::print(stderr, "--servers: {}\n", address.error());
      return EXIT_FAILURE;
    }
    servers.push_back(*address);
  }
  for (const std::size_t clients : flags.clients) {
    if (!servers.empty()) {
      if (const int code = measure(flags, clients, servers, nullptr); code != EXIT_SUCCESS) {
        return code;
      }
      continue;
    }
    const auto folder = base::TemporaryFolder::create("parley-load");
    if (!folder) {
      fmt::print(stderr, "{}\n", folder.error());
      return EXIT_FAILURE;
    }
    int code = EXIT_FAILURE;
    if (auto cluster = LocalCluster::start(flags.program, folder->path(), flags.nodes)) {
      code = measure(flags, clients, cluster->client_addresses(), &*cluster);
    } else {
      fmt::print(stderr, "{}\n", cluster.error());
    }
    if (code != EXIT_SUCCESS) {
      return code;
    }
  }
  return EXIT_SUCCESS;
}

args::Command describe_program(Flags& flags) {
  return {
      .name = "parley_load",
      .help = "Measures a Parley cluster under load. Without --servers, starts a temporary local cluster.",
      .options = {
          {.name = "--servers",
           .value_name = "HOST:PORT,...",
           .help = "Addresses of a running cluster",
           .parse = args::list_of(args::words_into(flags.servers)),
           .is_repeatable = true,
           .arity = args::Arity::many},
          {.name = "--parleyd",
           .value_name = "PATH",
           .help = "Path of parleyd (default: next to this program)",
           .parse = args::path_into(flags.program)},
          {.name = "--nodes",
           .value_name = "N",
           .help = "Number of nodes to start, from 1 to 7",
           .parse = args::integer_into(flags.nodes, 1, 7)},
          {.name = "--clients",
           .value_name = "N...",
           .help = "Number of clients, each with one send in flight; a list gives one run per value",
           .parse = args::integers_into(flags.clients, 1),
           .is_repeatable = true,
           .arity = args::Arity::many},
          {.name = "--seconds",
           .value_name = "N",
           .help = "Length of each measured run",
           .parse = args::integer_into(flags.seconds, 0)},
          {.name = "--warmup-seconds",
           .value_name = "N",
           .help = "Warm-up time, which is not measured",
           .parse = args::integer_into(flags.warmup_seconds, 0)},
          {.name = "--repeats",
           .value_name = "N",
           .help = "Number of consecutive runs with the same clients",
           .parse = args::integer_into(flags.repeats, 0)},
          {.name = "--body-bytes",
           .value_name = "N",
           .help = "Size of each message, from 1 to 16384",
           .parse = args::integer_into(flags.body_size_bytes, 1, 16'384)},
          {.name = "--kills",
           .value_name = "N",
           .help = "Kill the leader this many times under load, and print the gaps",
           .parse = args::integer_into(flags.kills, 0),
           .excludes = "--servers"},
          {.name = "--freeze",
           .help = "With --kills: freeze the leader (SIGSTOP) until another node has taken over",
           .parse = args::flag_into(flags.freeze_leader)},
          {.name = "--delete",
           .value_name = "N",
           .help = "Send this many messages to one account, delete it, and measure the effect on other sends",
           .parse = args::integer_into(flags.deleted_messages, 0)}}};
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  parley::bench::Flags flags;
  flags.program = (std::filesystem::path(argv[0]).parent_path() / "parleyd").string();
  return parley::args::run_program(parley::bench::describe_program(flags), argc, argv,
                                   [&flags](const parley::args::ParsedCommandLine&) {
                                     if (flags.clients.empty()) {
                                       flags.clients = {parley::bench::kDefaultClients};
                                     }
                                     return parley::bench::run(flags);
                                   });
}
