// parley_load measures the throughput, latency and CPU cost of sends to a cluster. With --kills, it measures
// the outage after the leader is killed. With --delete, it measures how deleting a large account affects
// other sends. It starts its own local cluster unless --servers names a running one.
#include <fmt/format.h>
#include <sys/resource.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "bench/load/account_deletion.h"
#include "bench/load/local_cluster.h"
#include "cli/terminal/terminal_escaping.h"
#include "load/leader_poller.h"
#include "load/load_generator.h"
#include "load/temporary_accounts.h"

namespace parley::bench {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kPatience{30};

struct Flags {
  std::vector<std::string> servers;
  std::string program;
  std::size_t nodes = 3;
  std::vector<std::size_t> clients{64};
  int seconds = 10;
  int warmup_seconds = 3;
  int repeats = 1;
  std::size_t body_size_bytes = 200;
  int kills = 0;
  bool freezes = false;  // Freeze the leader, and kill it only after the measurement.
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
struct Measured {
  client::Client& client;
  std::string token;  // The token of `client`.
  load::Load& load;
  LocalCluster* cluster = nullptr;  // Null for a cluster given by --servers.
};

load::Figures run_for(load::Load& load, std::chrono::milliseconds length) {
  const Clock::time_point began = Clock::now();
  load::Figures figures(began);
  load.run_until(began + length, figures);
  return figures;
}

void print_load(const Flags& flags, std::size_t clients, const Measured& measured) {
  const LocalCluster* const cluster = measured.cluster;
  const auto before = load::ask_who_leads(measured.client).value_or(load::Leadership());
  const auto nodes_cpu = cluster != nullptr ? cluster->cpu_time() : std::chrono::milliseconds(0);
  const auto own_cpu = own_cpu_time();
  const Clock::time_point began = Clock::now();
  const load::Figures figures = run_for(measured.load, std::chrono::seconds(flags.seconds));
  const Clock::time_point ended = Clock::now();
  const load::Outcomes& sends = figures.sends;
  const double seconds = std::chrono::duration<double>(ended - began).count();
  const double acknowledged = static_cast<double>(std::max<std::uint64_t>(sends.acknowledged, 1));
  const auto per_send_us = [acknowledged](std::chrono::milliseconds time) {
    return static_cast<double>(time.count()) * 1000.0 / acknowledged;
  };
  fmt::print(
      "{} nodes, {:4} clients: {:7.0f} sends/s  p50 {:6.2f} ms  p99 {:6.2f} ms  longest gap {:5.0f} ms",
      flags.nodes, clients, static_cast<double>(sends.acknowledged) / seconds,
      sends.latencies.quantile_ms(0.5), sends.latencies.quantile_ms(0.99), ms(figures.gaps.longest(ended)));
  if (cluster != nullptr) {
    fmt::print("  CPU per send: nodes {:4.0f} us, load {:3.0f} us",
               per_send_us(cluster->cpu_time() - nodes_cpu), per_send_us(own_cpu_time() - own_cpu));
  }
  const auto after = load::ask_who_leads(measured.client).value_or(before);
  fmt::print("  elections {}  attempts made again {}{}{}\n", after.term - before.term, figures.retries,
             figures.last_error.empty() ? "" : ", last: ", cli::terminal_line(figures.last_error));
  std::fflush(stdout);
}

// Runs the load until it has recovered from a failure, and returns the longest gap. 1,000 acknowledgements
// prove the recovery, because fewer than that were in flight at the failure.
std::chrono::nanoseconds gap_from_now(load::Load& load) {
  const Clock::time_point began = Clock::now();
  load::Figures figures(began);
  while (figures.sends.acknowledged < 1'000 && Clock::now() < began + kPatience) {
    load.run_until(Clock::now() + std::chrono::milliseconds(100), figures);
  }
  return figures.gaps.longest(Clock::now());
}

// Runs the load until `node` has applied the position that the cluster had reached 100 ms earlier. Returns
// false on timeout.
bool load_until_caught_up(const Measured& measured, std::size_t node) {
  const Clock::time_point deadline = Clock::now() + kPatience;
  while (Clock::now() < deadline) {
    const auto others = load::ask_who_leads(measured.client);
    (void)run_for(measured.load, std::chrono::milliseconds(100));
    client::Client own({.servers = {measured.cluster->client_addresses().at(node)},
                        .timeout = std::chrono::milliseconds(50)});
    own.set_token(measured.token);
    if (const auto seen = load::ask_who_leads(own);
        seen && others && seen->node != 0 && seen->applied >= others->applied) {
      return true;
    }
  }
  return false;
}

// Repeatedly kills the leader under load. For each kill, prints the longest time without an acknowledgement.
int print_gaps(const Flags& flags, const Measured& measured) {
  LocalCluster& cluster = *measured.cluster;
  std::vector<double> gaps_ms;
  (void)run_for(measured.load, std::chrono::seconds(flags.warmup_seconds));
  for (int i = 0; i < flags.kills; ++i) {
    std::optional<std::size_t> leader;
    load::Leadership seen;
    for (int tries = 0; !leader && tries < 100; ++tries) {
      (void)run_for(measured.load, std::chrono::milliseconds(100));
      seen = load::ask_who_leads(measured.client).value_or(load::Leadership());
      leader = cluster.find(seen.address);
    }
    if (!leader) {
      fmt::print(stderr, "no leader is known after 10 s\n");
      return EXIT_FAILURE;
    }
    // Run the load up to the moment of the kill, so that sends are in flight when the leader dies.
    (void)run_for(measured.load, std::chrono::milliseconds(500));
    flags.freezes ? cluster.freeze(*leader) : cluster.send_kill(*leader);
    gaps_ms.push_back(ms(gap_from_now(measured.load)));
    fmt::print("{:3}: node {} led term {}, gap {:5.0f} ms\n", i + 1, *leader + 1, seen.term, gaps_ms.back());
    std::fflush(stdout);
    cluster.kill_hard(*leader);
    cluster.start_again(*leader);
    if (!load_until_caught_up(measured, *leader)) {
      fmt::print(stderr, "node {} has not caught up after {} s\n", *leader + 1, kPatience.count());
      return EXIT_FAILURE;
    }
  }
  std::ranges::sort(gaps_ms);
  fmt::print("leader {} {} times: gap median {:.0f} ms, least {:.0f}, most {:.0f}\n",
             flags.freezes ? "frozen" : "killed", gaps_ms.size(), gaps_ms[gaps_ms.size() / 2],
             gaps_ms.front(), gaps_ms.back());
  return EXIT_SUCCESS;
}

int measure_with(const std::vector<load::Account>& accounts, const Flags& flags,
                 const std::vector<base::Address>& servers, client::Client& client, LocalCluster* cluster) {
  client.set_token(accounts.front().token);
  load::Load load({.servers = servers,
                   .accounts = accounts,
                   .clients = accounts.size(),
                   .body_size_bytes = flags.body_size_bytes,
                   .timeout = kPatience});
  const Measured measured{
      .client = client, .token = accounts.front().token, .load = load, .cluster = cluster};
  if (flags.kills > 0 && cluster != nullptr) {
    return print_gaps(flags, measured);
  }
  if (flags.deleted_messages > 0) {
    const DeletionFlags deletion{.messages = flags.deleted_messages,
                                 .stretch = std::chrono::seconds(flags.seconds)};
    return print_deletion(deletion, client, load) ? EXIT_SUCCESS : EXIT_FAILURE;
  }
  (void)run_for(load, std::chrono::seconds(flags.warmup_seconds));
  for (int i = 0; i < flags.repeats; ++i) {
    print_load(flags, accounts.size(), measured);
  }
  return EXIT_SUCCESS;
}

int measure(const Flags& flags, std::size_t clients, const std::vector<base::Address>& servers,
            LocalCluster* cluster) {
  client::Client client({.servers = servers, .timeout = kPatience});
  load::Accounts accounts(client, "load");
  int code = EXIT_FAILURE;
  if (const auto wrong = accounts.make(clients, {})) {
    fmt::print(stderr, "not all accounts could be made within {} s: {}\n", kPatience.count(),
               cli::terminal_line(wrong->message));
  } else {
    code = measure_with(accounts.all(), flags, servers, client, cluster);
  }
  if (cluster == nullptr) {  // A local cluster is deleted together with its accounts.
    for (const load::AccountLeft& left : accounts.remove({.timeout = kPatience})) {
      fmt::print(stderr, "the account {} (password {}) may be left\n", left.name, left.password);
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
    std::string folder = (std::filesystem::temp_directory_path() / "parley-load-XXXXXX").string();
    if (::mkdtemp(folder.data()) == nullptr) {
      fmt::print(stderr, "no temporary folder {}\n", folder);
      return EXIT_FAILURE;
    }
    int code = EXIT_FAILURE;
    if (auto cluster = LocalCluster::start(flags.program, folder, flags.nodes)) {
      code = measure(flags, clients, cluster->client_addresses(), &*cluster);
    } else {
      fmt::print(stderr, "{}\n", cluster.error());
    }
    std::filesystem::remove_all(folder);
    if (code != EXIT_SUCCESS) {
      return code;
    }
  }
  return EXIT_SUCCESS;
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  parley::bench::Flags flags;
  flags.program = (std::filesystem::path(argv[0]).parent_path() / "parleyd").string();
  CLI::App app("Measures a Parley cluster under load. Without --servers it starts one, and ends it.");
  app.add_option("--servers", flags.servers, "HOST:PORT,… of a running cluster")->delimiter(',');
  app.add_option("--parleyd", flags.program, "the program to start (default: beside this one)");
  app.add_option("--nodes", flags.nodes, "how many nodes to start")->check(CLI::Range(1, 7));
  app.add_option("--clients", flags.clients, "closed-loop unary clients; several: one run each")
      ->delimiter(',');
  app.add_option("--seconds", flags.seconds, "of each measured run");
  app.add_option("--warmup-seconds", flags.warmup_seconds, "before it, not counted");
  app.add_option("--repeats", flags.repeats, "measured runs by the same clients, one after the other");
  app.add_option("--body-bytes", flags.body_size_bytes, "of each message")->check(CLI::Range(1, 16384));
  app.add_option("--kills", flags.kills, "kill the leader this many times under load and print the gaps");
  app.add_flag("--freeze", flags.freezes,
               "with --kills: the leader hangs (SIGSTOP) until another has taken over");
  app.add_option("--delete", flags.deleted_messages,
                 "send this many messages to one account, delete it, and print what others' sends take");
  CLI11_PARSE(app, argc, argv);
  return parley::bench::run(flags);
}
