#include "cli/bench/run_bench.h"

#include <fmt/format.h>

#include <csignal>
#include <optional>
#include <string>
#include <vector>

#include "cli/bench/bench_fixture.h"
#include "cli/bench/bench_report.h"
#include "cli/bench/measurement.h"
#include "cli/process/signal_fd.h"
#include "load/watcher_pool.h"

namespace parley::cli {
namespace {

void print_report(const CliContext& context, const BenchReport& report) {
  if (context.json()) {
    print_line(to_json(report));
    return;
  }
  for (const std::string& line : format_report_table(report)) {
    print_line(line);
  }
}

std::optional<base::Error> find_failure(const BenchReport& report) {
  if (report.acknowledged() == 0) {
    return base::refused(
        base::Code::unavailable, "NOTHING_ACKNOWLEDGED",
        "nothing was acknowledged" + (report.last_error.empty() ? "" : "; last error: " + report.last_error));
  }
  if (report.watch && report.watch->disconnected > 0 && report.watch->errors() == report.watch->missing) {
    return base::refused(
        base::Code::unavailable, "WATCHERS_WITHOUT_NODE",
        fmt::format(
            "{} watchers are not connected to any node, so their events cannot be checked; last error: {}",
            report.watch->disconnected, report.watch->last_connection_error));
  }
  if (report.watch && report.watch->errors() > 0) {
    return base::refused(base::Code::data_loss, "EVENTS_WRONG",
                         "the events that the watchers received do not match the messages that were sent");
  }
  return std::nullopt;
}

// Reports the accounts that could not be deleted, and the commands that delete them. Those commands log in as
// each account. They use a separate profile, so that the login does not replace the user's own session.
void report_leftover_accounts(const CliContext& context, const std::vector<load::LeftoverAccount>& leftover,
                              bool succeeded) {
  std::string names;
  for (const load::LeftoverAccount& account : leftover) {
    names += fmt::format("{}{} (password {})", names.empty() ? "" : ", ", account.name, account.password);
  }
  const std::string program = context.command_prefix_for_new_profile("bench");
  const base::Error error =
      base::refused(base::Code::unavailable, "ACCOUNTS_LEFT",
                    fmt::format("these accounts could not be deleted: {}; to delete each one, run: {} login "
                                "NAME, and then: {} delete-account",
                                names, program, program));
  if (succeeded) {
    print_error_after_write(error, context.json());
  } else {
    print_error(error, context.json());
  }
}

}  // namespace

ExitCode run_bench(CliContext& context, const BenchOptions& options) {
  if (options.kind == BenchKind::watch && !load::WatcherPool::raise_file_limit_for(options.watchers)) {
    return context.fail_usage(
        fmt::format("{} watchers would exceed the limit on open files; raise the limit (ulimit -Hn) or use "
                    "fewer watchers",
                    options.watchers));
  }
  if (options.kind == BenchKind::failover && context.servers().size() == 1 && !context.json()) {
    print_diagnostic(
        "only one server is known, so all sends will fail while it is down; list all nodes with --servers");
  }
  // Block these signals until the benchmark's temporary accounts are deleted, so that they cannot end the
  // process before that. This includes SIGPIPE from a closed output pipe.
  const SignalFd blocked_signals({SIGINT, SIGTERM, SIGHUP, SIGPIPE});
  BenchFixture fixture(context);
  std::optional<base::Error> failure;
  {
    Progress progress("creating accounts", {.second_signal_terminates = false});
    failure = fixture.set_up(context.call_options(progress));
    if (!failure) {
      const auto report = Measurement(context, options, fixture, progress).run();
      progress.end();
      if (report) {
        print_report(context, *report);
      }
      failure = report ? find_failure(*report) : std::optional(report.error());
    }
  }
  // Allow extra time, because deleting each temporary account checks its password, which is slow on a busy
  // cluster.
  if (const auto leftover = fixture.tear_down(3 * context.timeout()); !leftover.empty()) {
    report_leftover_accounts(context, leftover, !failure);
  }
  // Print the failure last, because scripts read the last line of standard error.
  const ExitCode code = failure ? context.fail(*failure) : ExitCode::done;
  // Discard pending signals, which would terminate the process when they are unblocked.
  while (blocked_signals.take()) {
  }
  return code;
}

}  // namespace parley::cli
