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
#include "cli/commands/program.h"
#include "cli/process/mailbox.h"
#include "cli/process/signal_fd.h"
#include "cli/terminal/message_format.h"
#include "cli/terminal/terminal_escaping.h"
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

// Rings the terminal's bell for a direct message or a mention, and requests a desktop notification with the
// escape sequence OSC 9 or OSC 777. Both also work over ssh. A mention of everyone in a muted room is
// skipped.
void notify(Session& session, const v1::Message& message) {
  constexpr std::size_t kShownChars = 120;
  if (!calls_for(message, session.profile().account_id)) {
    return;
  }
  if (message.details().mentions_all()) {
    v1::GetRoomRequest request;
    request.set_room_id(message.room_id());
    request.set_stale(true);
    const auto answer =
        session.client().read<v1::GetRoomResponse>(request, {.timeout = std::chrono::seconds(1)});
    if (answer && answer->room().seat().muted()) {
      return;
    }
  }
  const std::string text =
      terminal_line(fmt::format("{}: {}", message.sender(), beginning(message.body(), kShownChars)));
  const bool knows_9 = std::getenv("TERM_PROGRAM") != nullptr || std::getenv("KITTY_WINDOW_ID") != nullptr;
  std::fputs(fmt::format("\x1b]{}{}\a\a", knows_9 ? "9;Parley, " : "777;notify;Parley;", text).c_str(),
             stderr);
}

// Receives the watch's callbacks on the watch's thread, and posts them to the main thread, which does all
// printing.
class WatchPrinter final : public client::WatchHandler {
 public:
  WatchPrinter(Session& session, Mailbox& mailbox, const WatchOptions& options)
      : session_(session), mailbox_(mailbox), count_(options.count), notifies_(options.notifies) {}

  void on_connected(const std::string& server, std::uint64_t position) override {
    mailbox_.post([this, server, position] {
      if (was_in_trouble_ || !connected_) {
        notice(
            fmt::format("watching at {}, from position {}", server, position),
            fmt::format(R"({{"watching":{{"server":{},"position":"{}"}}}})", json_string(server), position));
      }
      connected_ = true;
      was_in_trouble_ = false;
    });
  }
  void on_event(const v1::WatchResponse& event) override {
    mailbox_.post([this, event] {
      if (is_done()) {
        return;
      }
      if (session_.json()) {
        print_line(to_json(event));
      } else if (!event.has_heartbeat()) {
        print_line(event_line(event));
      }
      if (notifies_ && event.has_message()) {
        notify(session_, event.message());
      }
      shown_ += event.has_heartbeat() ? 0 : 1;
    });
  }
  void on_resync() override {
    mailbox_.post([this] {
      notice("events were missed, the position was too old; read inbox and history again",
             R"({"resync":{}})");
    });
  }
  void on_trouble(const std::string& server, const base::Error& error) override {
    mailbox_.post([this, server, error] {
      if (!was_in_trouble_) {
        notice(fmt::format("{}: {}; asking another node", server, describe(error)),
               retry_json(server, error));
      }
      was_in_trouble_ = true;
      last_error_ = error;
    });
  }
  void on_end(const base::Error& error) override {
    mailbox_.post([this, error] { end_ = error; });
  }

  [[nodiscard]] bool connected() const { return connected_; }
  [[nodiscard]] bool is_done() const { return count_ != 0 && shown_ >= count_; }
  [[nodiscard]] const std::optional<base::Error>& end() const { return end_; }
  [[nodiscard]] const base::Error& last_error() const { return last_error_; }

 private:
  // Prints a status message. It goes to standard error, because standard output carries only events.
  void notice(std::string_view text, std::string_view json) const {
    if (session_.json()) {
      print_aside(json);
    } else {
      print_trouble(text);
    }
  }

  Session& session_;
  Mailbox& mailbox_;
  const std::uint64_t count_;
  const bool notifies_;
  std::uint64_t shown_ = 0;
  bool connected_ = false;
  bool was_in_trouble_ = false;
  std::optional<base::Error> end_;
  base::Error last_error_ =
      base::refused(base::Code::unavailable, "NO_CONNECTION", "no node answered in time");
};

// Prints events until --count is reached or a signal arrives, and then returns nullopt. Returns an error if
// the watch fails or does not connect within the timeout.
std::optional<base::Error> follow(Session& session, const WatchOptions& options) {
  const Signals signals;  // Block the signals before the client starts its threads.
  Mailbox mailbox;
  WatchPrinter printer(session, mailbox, options);
  const client::Watch watch(session.client(),
                            {.after_position = options.after, .all_events = options.all || options.notifies},
                            printer);
  const auto deadline = steady_clock::now() + session.timeout();
  while (!printer.end() && !printer.is_done()) {
    std::array<pollfd, 2> files = {pollfd{.fd = signals.file(), .events = POLLIN, .revents = 0},
                                   pollfd{.fd = mailbox.file(), .events = POLLIN, .revents = 0}};
    const auto left =
        std::chrono::duration_cast<std::chrono::milliseconds>(deadline - steady_clock::now()).count();
    if (!printer.connected() && left <= 0) {
      return printer.last_error();
    }
    ::poll(files.data(), files.size(), printer.connected() ? -1 : static_cast<int>(left) + 1);
    mailbox.run_all();
    if (const auto signal = signals.take(); signal && *signal != SIGWINCH) {
      return std::nullopt;
    }
  }
  return printer.end();
}

ExitCode watch(Session& session, const WatchOptions& options) {
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  if (options.notifies && ::isatty(STDERR_FILENO) != 1) {
    return session.fail_usage("--notify needs a terminal on standard error");
  }
  const auto error = follow(session, options);
  return error ? session.fail(*error) : ExitCode::done;
}

}  // namespace

void add_watch_command(Command& program) {
  const auto options = std::make_shared<WatchOptions>();
  Command& command =
      add_command(program, "watch", "Show events as they happen, until Ctrl-C; --timeout bounds the start",
                  "parley watch --json --after 1204");
  command.options = {{.name = "--after",
                      .value = "POSITION",
                      .about = "Begin after this position (default: from now on)",
                      .take = position_into(options->after)},
                     {.name = "--count",
                      .value = "N",
                      .about = "End after so many events, heartbeats not counted (default: never)",
                      .take = count_into(options->count)},
                     {.name = "--all",
                      .value = {},
                      .about = "Also rooms, edits, reactions and profiles (default: direct messages)",
                      .take = flag_into(options->all)},
                     {.name = "--notify",
                      .value = {},
                      .about = "As --all, with bell and notification for direct messages and mentions",
                      .take = flag_into(options->notifies)}};
  command.run = [options](Session& session) { return watch(session, *options); };
}

}  // namespace parley::cli
