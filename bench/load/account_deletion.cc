#include "bench/load/account_deletion.h"

#include <fmt/format.h>

#include <cstdint>
#include <cstdio>
#include <string>
#include <thread>

#include "cli/terminal/terminal_escaping.h"
#include "load/leader_poller.h"
#include "load/temporary_accounts.h"

namespace parley::bench {
namespace {

using Clock = std::chrono::steady_clock;

// Without other writes, Sweep commands follow each other immediately. So if no entry is applied for this
// long, the deletion is complete.
constexpr std::chrono::seconds kQuiet{3};
constexpr std::chrono::seconds kDrain{20};

void print_stretch(const char* what, load::Load& load, std::chrono::seconds length) {
  load::Figures figures(Clock::now());
  load.run_until(Clock::now() + length, figures);
  const load::Outcomes& sends = figures.sends;
  fmt::print("{:32} {:7.0f} sends/s  p50 {:6.2f} ms  p99 {:6.2f} ms  longest gap {:5.0f} ms\n", what,
             static_cast<double>(sends.acknowledged) / static_cast<double>(length.count()),
             sends.latencies.quantile_ms(0.5), sends.latencies.quantile_ms(0.99),
             std::chrono::duration<double, std::milli>(figures.gaps.longest(Clock::now())).count());
  std::fflush(stdout);
}

// Sends at least `messages` messages to the account `name`.
void fill(load::Load& load, const std::string& name, std::size_t messages) {
  const Clock::time_point began = Clock::now();
  load::Figures figures(began);
  load.send_all_to(name);
  while (figures.sends.acknowledged < messages) {
    load.run_until(Clock::now() + std::chrono::seconds(1), figures);
  }
  load.send_all_to({});
  fmt::print("{} messages to one account: {:.0f} s\n", figures.sends.acknowledged,
             std::chrono::duration<double>(Clock::now() - began).count());
  std::fflush(stdout);
}

// Stops the load, and prints how long the rest of the deletion takes and how many commands it needs. The
// count includes the sends that were still in flight.
void print_rest(client::Client& client, load::Load& load) {
  const auto applied = [&client] { return load::ask_who_leads(client).value_or(load::Leadership()).applied; };
  const Clock::time_point began = Clock::now();
  const std::uint64_t first = applied();
  load::Figures ignored(began);
  load.drain_until(began + kDrain, ignored);
  std::uint64_t last = first;
  Clock::time_point moved = began;
  while (Clock::now() - moved < kQuiet) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    // Each request goes to the next node, and nodes may lag behind each other, so keep the maximum.
    if (const std::uint64_t now = applied(); now > last) {
      last = now;
      moved = Clock::now();
    }
  }
  fmt::print("{:32} {} commands in {:.1f} s\n", "the rest, with nobody writing", last - first,
             std::chrono::duration<double>(moved - began).count());
}

}  // namespace

bool print_deletion(const DeletionFlags& flags, client::Client& client, load::Load& load) {
  const std::string token = client.token();
  load::Accounts doomed(client, "load-doomed");
  const auto wrong = doomed.make(1, {});
  if (wrong) {
    fmt::print(stderr, "CreateAccount: {}\n", cli::terminal_line(wrong->message));
  } else {
    fill(load, doomed.all().front().name, flags.messages);
    print_stretch("sends before the deletion", load, flags.stretch);
  }
  const auto left = doomed.remove({.timeout = std::chrono::seconds(30)});
  client.set_token(token);
  if (!left.empty()) {
    fmt::print(stderr, "the account {} (password {}) may be left\n", left.front().name,
               left.front().password);
  }
  if (wrong || !left.empty()) {
    return false;
  }
  print_stretch("sends while it is cleared up", load, flags.stretch);
  print_rest(client, load);
  return true;
}

}  // namespace parley::bench
