#include "cli/bench/bench_fixture.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace parley::cli {
namespace {

// The number of temporary accounts that the clients share. It is small because each account costs the nodes
// two password hashes.
constexpr std::size_t kBenchAccounts = 4;
// The deletion of the temporary accounts gives up after all servers have refused connections for this long.
constexpr std::chrono::milliseconds kCleanupUnreachableTimeout{1'000};
// Signals are ignored for this long after the deletion of the temporary accounts starts, so that the second
// of two quick Ctrl-C presses does not cancel the deletion. After this time the user has seen the deletion's
// progress line, so a further Ctrl-C is deliberate.
constexpr std::chrono::milliseconds kIgnoreSignalsFor{2'000};

client::ClientOptions without_session(client::ClientOptions options) {
  options.token.clear();
  return options;
}

}  // namespace

BenchFixture::BenchFixture(const CliContext& context)
    : client_options_(without_session(context.client_options())),
      client_(client_options_),
      accounts_(client_, "bench") {}

std::optional<base::Error> BenchFixture::set_up(const client::CallOptions& call) {
  if (auto error = accounts_.create(kBenchAccounts, call)) {
    return error;
  }
  client_options_.token = accounts_.all().front().token;
  client_.set_token(client_options_.token);
  const auto status = client_.get_status({}, call);
  if (!status) {
    return status.error();
  }
  for (const v1::Node& node : status->nodes()) {
    if (const auto address = base::parse_address(node.client_addr())) {
      nodes_.push_back(*address);
    }
  }
  return std::nullopt;
}

std::vector<load::LeftoverAccount> BenchFixture::tear_down(std::chrono::milliseconds timeout) {
  if (accounts_.count() == 0) {
    return {};
  }
  const Progress progress(fmt::format("deleting {} accounts", accounts_.count()),
                          {.second_signal_terminates = false, .ignore_for = kIgnoreSignalsFor});
  return accounts_.remove({.timeout = timeout,
                           .stop = progress.interrupt_handler().stop_token(),
                           .unreachable_timeout = kCleanupUnreachableTimeout});
}

}  // namespace parley::cli
