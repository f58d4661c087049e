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

void print_report(const Session& session, const BenchReport& report) {
  if (session.json()) {
    print_line(to_json(report));
    return;
  }
  for (const std::string& line : table_of(report)) {
    print_line(line);
  }
}

std::optional<base::Error> find_failure(const BenchReport& report) {
  if (report.acknowledged() == 0) {
    return base::refused(
        base::Code::unavailable, "NOTHING_ACKNOWLEDGED",
        "nothing was acknowledged" + (report.last_error.empty() ? "" : "; last: " + report.last_error));
  }
  if (report.watch && report.watch->without_node > 0 && report.watch->errors() == report.watch->missing) {
    return base::refused(base::Code::unavailable, "WATCHERS_WITHOUT_NODE",
                         fmt::format("{} watchers have no node, and cannot say what was sent; last: {}",
                                     report.watch->without_node, report.watch->last_loss));
  }
  if (report.watch && report.watch->errors() > 0) {
    return base::refused(base::Code::data_loss, "EVENTS_WRONG", "the watchers were not given what was sent");
  }
  return std::nullopt;
}

// Reports the accounts that could not be deleted, and the commands that delete them. Those commands use a
// separate profile, so that they do not replace the user's own session.
void tell_left(const Session& session, const std::vector<load::AccountLeft>& left, bool is_done) {
  std::string names;
  for (const load::AccountLeft& account : left) {
    names += fmt::format("{}{} (password {})", names.empty() ? "" : ", ", account.name, account.password);
  }
  const auto trust = session.client_options().tls;
  const std::string program =
      fmt::format("parley --profile bench --servers {}{}", fmt::join(session.servers(), ","),
                  !trust                           ? ""
                  : trust->authorities_pem.empty() ? " --tls"
                                                   : " --authority authority.crt");
  const base::Error error =
      base::refused(base::Code::unavailable, "ACCOUNTS_LEFT",
                    fmt::format("these accounts could not be deleted: {}; to do it, for each: {} login NAME, "
                                "and then: {} delete-account",
                                names, program, program));
  if (is_done) {
    print_done_but(error, session.json());
  } else {
    print_error(error, session.json());
  }
}

}  // namespace

ExitCode run_bench(Session& session, const BenchOptions& options) {
  if (options.kind == BenchKind::watch && !load::Watchers::may_open(options.watchers)) {
    return session.fail_usage(
        fmt::format("{} watchers need more open files than are allowed here (ulimit -Hn)", options.watchers));
  }
  if (options.kind == BenchKind::failover && session.servers().size() == 1 && !session.json()) {
    print_trouble(
        "only one address is known, so nothing goes on while it is down; name all nodes with --servers");
  }
  // Block these signals until the accounts are deleted. This includes SIGPIPE from a closed output pipe.
  const Signals held({SIGINT, SIGTERM, SIGHUP, SIGPIPE});
  Ground ground(session);
  std::optional<base::Error> failure;
  {
    Progress progress("making accounts", {.again_ends = false});
    failure = ground.make(session.call(progress));
    if (!failure) {
      const auto report = Measurement(session, options, ground, progress).run();
      progress.end();
      if (report) {
        print_report(session, *report);
      }
      failure = report ? find_failure(*report) : std::optional(report.error());
    }
  }
  // Allow extra time, because each deletion checks a password, which is slow on a busy cluster.
  if (const auto left = ground.clear(3 * session.timeout()); !left.empty()) {
    tell_left(session, left, !failure);
  }
  // Print the failure last, because scripts read the last line of standard error.
  const ExitCode code = failure ? session.fail(*failure) : ExitCode::done;
  // Discard pending signals, which would terminate the process when they are unblocked.
  while (held.take()) {
  }
  return code;
}

}  // namespace parley::cli
