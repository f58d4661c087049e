#include "bench/load/account_deletion.h"

#include <fmt/format.h>

#include <cstdint>
#include <cstdio>
#include <string>
#include <thread>

#include "base/text/terminal_escaping.h"
#include "load/leader_poller.h"
#include "load/temporary_accounts.h"

namespace parley::bench {
namespace {

using Clock = std::chrono::steady_clock;

// Without other writes, Sweep commands follow each other immediately. So if no entry is applied for this
// long, the deletion is complete.
constexpr std::chrono::seconds kIdleTime{3};
constexpr std::chrono::seconds kDrainTimeout{20};
constexpr std::chrono::seconds kStallTimeout{60};

void measure_sends(const char* label, load::LoadGenerator& load, std::chrono::seconds length) {
  load::LoadStats stats(Clock::now());
  load.run_until(Clock::now() + length, stats);
  const load::OperationStats& sends = stats.sends;
  fmt::print("{:32} {:7.0f} sends/s  p50 {:6.2f} ms  p99 {:6.2f} ms  longest gap {:5.0f} ms\n", label,
             static_cast<double>(sends.acknowledged) / static_cast<double>(length.count()),
             sends.latencies.quantile_ms(0.5), sends.latencies.quantile_ms(0.99),
             std::chrono::duration<double, std::milli>(stats.gaps.longest(Clock::now())).count());
  std::fflush(stdout);
}

// Sends at least `messages` messages to the account `name`. Returns false if no send is acknowledged for
// kStallTimeout.
bool fill_inbox(load::LoadGenerator& load, const std::string& name, std::size_t messages) {
  const Clock::time_point start = Clock::now();
  load::LoadStats stats(start);
  load.send_all_to(name);
  Clock::time_point last_progress = start;
  while (stats.sends.acknowledged < messages && Clock::now() - last_progress < kStallTimeout) {
    const auto before = stats.sends.acknowledged;
    load.run_until(Clock::now() + std::chrono::seconds(1), stats);
    if (stats.sends.acknowledged > before) {
      last_progress = Clock::now();
    }
  }
  load.send_all_to({});
  if (stats.sends.acknowledged < messages) {
    fmt::print(stderr, "no send was acknowledged for {} s\n", kStallTimeout.count());
    return false;
  }
  fmt::print("{} messages to one account: {:.0f} s\n", stats.sends.acknowledged,
             std::chrono::duration<double>(Clock::now() - start).count());
  std::fflush(stdout);
  return true;
}

// Stops the load, and prints how long the rest of the deletion takes and how many commands it needs. The
// count includes the sends that were still in flight. Returns false if the first status request fails.
bool measure_remaining_sweep(client::Client& client, load::LoadGenerator& load) {
  const auto applied = [&client] { return load::query_leader(client).value_or(load::LeaderInfo()).applied; };
  const Clock::time_point start = Clock::now();
  const std::uint64_t first = applied();
  if (first == 0) {
    fmt::print(stderr, "could not measure the remaining clean-up, because the status request failed\n");
    return false;
  }
  load::LoadStats ignored(start);
  load.drain_until(start + kDrainTimeout, ignored);
  std::uint64_t last = first;
  Clock::time_point last_progress = start;
  while (Clock::now() - last_progress < kIdleTime) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    // Each call of applied() may ask a different node, and some nodes may lag. So keep the highest applied
    // position that any node has reported.
    if (const std::uint64_t now = applied(); now > last) {
      last = now;
      last_progress = Clock::now();
    }
  }
  fmt::print("{:32} {} commands in {:.1f} s\n", "remaining clean-up, without load", last - first,
             std::chrono::duration<double>(last_progress - start).count());
  return true;
}

}  // namespace

bool measure_deletion(const DeletionOptions& options, client::Client& client, load::LoadGenerator& load) {
  const std::string token = client.token();
  load::TemporaryAccounts victim(client, "load-doomed");
  const auto error = victim.create(1, {});
  bool is_filled = false;
  if (error) {
    fmt::print(stderr, "CreateAccount: {}\n", base::escape_line(error->message));
  } else if (fill_inbox(load, victim.all().front().name, options.messages)) {
    is_filled = true;
    measure_sends("sends before the deletion", load, options.phase_length);
  }
  const auto leftovers = victim.remove({.timeout = std::chrono::seconds(30)});
  client.set_token(token);
  if (!leftovers.empty()) {
    fmt::print(stderr, "could not confirm that the test account {} (password {}) was deleted\n",
               leftovers.front().name, leftovers.front().password);
  }
  if (!is_filled || !leftovers.empty()) {
    return false;
  }
  measure_sends("sends during the clean-up", load, options.phase_length);
  return measure_remaining_sweep(client, load);
}

}  // namespace parley::bench
