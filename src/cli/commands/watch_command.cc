// The `watch` command: prints the account's events as they happen.
#include <fmt/format.h>
#include <poll.h>

#include <unistd.h>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <memory>
#include <string_view>

#include "cli/args/value_parsers.h"
#include "cli/chat/notifier.h"
#include "cli/commands/program.h"
#include "cli/process/mailbox.h"
#include "cli/process/signal_fd.h"
#include "cli/terminal/message_format.h"
#include "client/watch.h"

namespace parley::cli {
namespace {

using std::chrono::steady_clock;

struct WatchOptions {
  std::optional<std::uint64_t> after;
  std::uint64_t count = 0;  // Exit after this many events. Zero means never.
  bool all = false;
  bool notifies = false;
};

// Receives the watch's callbacks on the watch's thread, and posts them to the main thread, which does all
// printing.
class WatchPrinter final : public client::WatchHandler {
 public:
  WatchPrinter(CliContext& context, Mailbox& mailbox, const WatchOptions& options)
      : context_(context), mailbox_(mailbox), count_(options.count) {
    if (options.notifies) {
      notifier_.emplace(context.client(), context.profile().account_id);
    }
  }

  void on_connected(const std::string& server, std::uint64_t position) override {
    mailbox_.post([this, server, position] {
      if (is_disconnected_ || !has_connected_) {
        print_status(
            fmt::format("watching at {}, from position {}", server, position),
            fmt::format(R"({{"watching":{{"server":{},"position":"{}"}}}})", json_string(server), position));
      }
      has_connected_ = true;
      is_disconnected_ = false;
    });
  }
  void on_event(const v1::WatchResponse& event) override {
    mailbox_.post([this, event] {
      if (is_done()) {
        return;
      }
      // The events about late activity items are requested only for the notifier.
      if (event.personal_change().kind() != v1::PERSONAL_CHANGE_KIND_LATE_ACTIVITY) {
        print_event(event);
      }
      if (notifier_) {
        notifier_->on_event(event);
      }
    });
  }
  void on_resync() override {
    mailbox_.post([this] {
      if (notifier_) {
        notifier_->forget_settings();
      }
      print_status("events were missed because the position was too old; run inbox and history to catch up",
                   R"({"resync":{}})");
    });
  }
  void on_stream_error(const std::string& server, const base::Error& error) override {
    mailbox_.post([this, server, error] {
      if (!is_disconnected_) {
        print_status(fmt::format("trying another node, because {} failed: {}", server, describe(error)),
                     retry_json(server, error));
      }
      is_disconnected_ = true;
      last_error_ = error;
    });
  }
  void on_end(const base::Error& error) override {
    mailbox_.post([this, error] { fatal_error_ = error; });
  }

  [[nodiscard]] bool has_connected() const { return has_connected_; }
  [[nodiscard]] bool is_done() const { return count_ != 0 && shown_count_ >= count_; }
  [[nodiscard]] const std::optional<base::Error>& fatal_error() const { return fatal_error_; }
  [[nodiscard]] const base::Error& last_error() const { return last_error_; }

 private:
  void print_event(const v1::WatchResponse& event) {
    if (context_.json()) {
      print_line(to_json(event));
    } else if (!event.has_heartbeat()) {
      print_line(format_event(event));
    }
    shown_count_ += event.has_heartbeat() ? 0 : 1;
  }

  // Prints a status message. It goes to standard error, because standard output carries only events.
  void print_status(std::string_view text, std::string_view json) const {
    if (context_.json()) {
      print_stderr(json);
    } else {
      print_diagnostic(text);
    }
  }

  CliContext& context_;
  Mailbox& mailbox_;
  const std::uint64_t count_;
  std::optional<Notifier> notifier_;
  std::uint64_t shown_count_ = 0;
  bool has_connected_ = false;
  bool is_disconnected_ = false;
  std::optional<base::Error> fatal_error_;
  base::Error last_error_ =
      base::refused(base::Code::unavailable, "NO_CONNECTION", "no node responded in time");
};

// Prints events until --count is reached or a signal arrives, and then returns nullopt. Returns an error if
// the watch fails or does not connect within the timeout.
std::optional<base::Error> print_events(CliContext& context, const WatchOptions& options) {
  // Block the signals before the client starts its threads, so that those threads inherit the signal mask.
  const SignalFd signals;
  Mailbox mailbox;
  WatchPrinter printer(context, mailbox, options);
  const client::Watch stream(context.client(),
                             {.after_position = options.after,
                              .all_events = options.all || options.notifies,
                              .late_activity = options.notifies},
                             printer);
  const auto deadline = steady_clock::now() + context.timeout();
  while (!printer.fatal_error() && !printer.is_done()) {
    std::array<pollfd, 2> fds = {pollfd{.fd = signals.fd(), .events = POLLIN, .revents = 0},
                                 pollfd{.fd = mailbox.fd(), .events = POLLIN, .revents = 0}};
    const auto left =
        std::chrono::duration_cast<std::chrono::milliseconds>(deadline - steady_clock::now()).count();
    if (!printer.has_connected() && left <= 0) {
      return printer.last_error();
    }
    ::poll(fds.data(), fds.size(), printer.has_connected() ? -1 : static_cast<int>(left) + 1);
    mailbox.run_all();
    if (const auto signal = signals.take(); signal && *signal != SIGWINCH) {
      return std::nullopt;
    }
  }
  return printer.fatal_error();
}

ExitCode run_watch(CliContext& context, const WatchOptions& options) {
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  if (options.notifies && ::isatty(STDERR_FILENO) != 1) {
    return context.fail_usage("--notify needs a terminal on standard error");
  }
  const auto error = print_events(context, options);
  return error ? context.fail(*error) : ExitCode::done;
}

}  // namespace

void add_watch_command(Command& program) {
  const auto options = std::make_shared<WatchOptions>();
  Command& command =
      add_command(program, "watch",
                  "Print events as they happen, until Ctrl-C; --timeout applies only to the first connection",
                  "parley watch --json --after 1204");
  command.options = {
      {.name = "--after",
       .value_name = "POSITION",
       .help = "Start after this log position (default: now)",
       .parse = position_into(options->after)},
      {.name = "--count",
       .value_name = "N",
       .help = "Exit after N events, not counting heartbeats (default: never)",
       .parse = count_into(options->count)},
      {.name = "--all",
       .value_name = {},
       .help =
           "Include rooms, edits, reactions, profiles and your own settings (default: only direct messages)",
       .parse = flag_into(options->all)},
      {.name = "--notify",
       .value_name = {},
       .help = "Like --all, with a bell and desktop notifications; see parley notifications and parley "
               "quiet-hours",
       .parse = flag_into(options->notifies)}};
  set_handler(command, [options](CliContext& context) { return run_watch(context, *options); });
}

}  // namespace parley::cli
