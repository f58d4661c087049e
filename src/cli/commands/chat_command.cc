// The `chat` command: an interactive conversation in the terminal.
//
// The watch is opened before the history is fetched, so that no message can fall between the two.
// ChatTranscript removes the resulting duplicates. The watch's thread and the ChatWorker pass their results
// through a Mailbox, so only the main thread uses the terminal and the chat's state.
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <initializer_list>
#include <memory>
#include <optional>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/shell_quoting.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/chat/chat_transcript.h"
#include "cli/chat/chat_worker.h"
#include "cli/commands/program.h"
#include "cli/context/cli_context.h"
#include "cli/context/conversation_lookup.h"
#include "cli/process/mailbox.h"
#include "cli/process/signal_fd.h"
#include "cli/terminal/line_editor.h"
#include "cli/terminal/output.h"
#include "cli/terminal/progress.h"
#include "client/watch.h"

namespace parley::cli {
namespace {

constexpr std::int32_t kHistoryMessages = 30;
constexpr std::size_t kQuotedChars = 40;

// Returns the first characters of a message in quotes, to identify the message in a status line.
std::string quoted_excerpt(const std::string& body) {
  const std::string_view shown = base::utf8_prefix(body, kQuotedChars);
  return fmt::format("\"{}{}\"", base::escape_line(shown), shown.size() < body.size() ? "..." : "");
}

// Returns the shell arguments that make `parley send` address this conversation.
std::string recipient_arguments(const ChatParties& parties) {
  if (parties.room_id == 0) {
    return fmt::format("{} --recipient-id {}", base::escape_line(parties.peer), parties.peer_id);
  }
  return base::quote_for_shell(base::escape_line(parties.peer));
}

// Returns the trimmed line if it is a slash command: "/?", or a slash and ASCII letters with optional
// arguments. Returns nullopt for ordinary text, which includes "/etc/hosts", "/ 2", "//foo();" and any text
// with several lines.
std::optional<std::string_view> parse_slash_command(std::string_view line) {
  const std::string_view trimmed = base::trimmed(line);
  const std::string_view word = trimmed.substr(0, trimmed.find(' '));
  const bool is_word = word.size() > 1 && std::ranges::all_of(word.substr(1), base::is_ascii_letter);
  const bool is_command = line.starts_with('/') && !trimmed.contains('\n') && (is_word || word == "/?");
  return is_command ? std::optional(trimmed) : std::nullopt;
}

class InteractiveChat final : public client::WatchHandler {
 public:
  InteractiveChat(CliContext& context, ChatParties parties)
      : context_(context),
        transcript_(std::move(parties)),
        editor_(base::escape_line(context.profile().account) + "> ",
                [this](std::optional<std::string> line) { on_line_entered(std::move(line)); }),
        worker_(
            std::make_unique<ChatWorker>(context.client(), transcript_.parties(), mailbox_, callbacks())) {}

  ExitCode run(const SignalFd& signals) {
    editor_.print_above(fmt::format("-- chatting with {}; /help for help, /quit to leave",
                                    base::escape_line(transcript_.parties().peer)));
    auto watch =
        std::make_unique<client::Watch>(context_.client(), client::WatchOptions{.all_events = true}, *this);
    while (!is_quitting_) {
      std::array<pollfd, 3> fds = {pollfd{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0},
                                   pollfd{.fd = mailbox_.fd(), .events = POLLIN, .revents = 0},
                                   pollfd{.fd = signals.fd(), .events = POLLIN, .revents = 0}};
      ::poll(fds.data(), fds.size(), -1);
      while (const auto signal = signals.take()) {
        if (*signal == SIGWINCH) {
          editor_.on_resize();
        } else if (*signal == SIGCONT) {
          editor_.on_continue();
        } else {
          is_quitting_ = true;
        }
      }
      mailbox_.run_all();
      if (!is_quitting_ && fds[0].revents != 0) {
        editor_.on_readable();
      }
    }
    watch.reset();
    worker_->stop();
    mailbox_.run_all();  // Show the outcomes of the last sends.
    return exit_code_;
  }

  // The WatchHandler methods run on the watch's thread.
  void on_connected(const std::string& server, std::uint64_t) override {
    mailbox_.post([this, server] {
      if (!is_history_requested_) {
        is_history_requested_ = true;
        request_history();
      }
      if (is_disconnected_) {
        show(fmt::format("-- reconnected to {}", server));
      }
      is_disconnected_ = false;
    });
  }
  void on_event(const v1::WatchResponse& event) override {
    if (event.has_heartbeat()) {
      return;
    }
    mailbox_.post([this, event] {
      if (is_history_shown_) {
        show_event(event);
      } else {
        pending_events_.push_back(event);
      }
    });
  }
  void on_resync() override {
    mailbox_.post([this] {
      show(
          fmt::format("-- messages may be missing here, because the node could not replay the missed events\n"
                      "-- loading only the newest {} messages; run parley history NAME to see the others",
                      kHistoryMessages));
      request_history();
    });
  }
  void on_stream_error(const std::string& server, const base::Error& error) override {
    mailbox_.post([this, server, error] {
      if (!is_disconnected_) {
        show(fmt::format("-- trying another node, because {} failed: {}", server, describe(error)));
      }
      is_disconnected_ = true;
    });
  }
  void on_end(const base::Error& error) override {
    mailbox_.post([this, error] {
      show("-- the chat has ended: " + describe(error));
      exit_code_ = exit_code_of(error);
      is_quitting_ = true;
    });
  }

 private:
  ChatCallbacks callbacks() {
    return {
        .on_sent = [this](const std::string& body,
                          const SendOutcome& outcome) { on_send_outcome(body, outcome); },
        .on_retry =
            [this](const std::string& body, const client::RetryInfo& retry) {
              show(fmt::format("-- {}, retrying: {}",
                               retry.error.outcome == base::Outcome::unknown ? "unknown whether it was sent"
                                                                             : "not sent yet",
                               quoted_excerpt(body)));
            },
        .on_history = [this](const auto& history) { show_history(history); },
        .on_slash_commands = [this](const auto& commands) { show_slash_commands(commands); },
        .on_unknown_command =
            [this](const std::string& body) {
              // `body` already starts with a slash, so "/{0}" shows the escaped form, such as "//word".
              show(fmt::format("-- unknown command {0}; type /help for a list, or /{0} to send it as text",
                               base::escape_line(body)));
            }};
  }

  void show(std::string_view line) { editor_.print_above(line); }

  void show_event(const v1::WatchResponse& event) {
    if (const auto line = transcript_.line_for_event(event)) {
      show(*line);
    }
    mark_shown_as_read();
  }

  void show_history(const base::Result<std::vector<v1::Message>>& history) {
    if (!history) {
      show("-- cannot load the history: " + describe(history.error()));
    } else {
      for (const v1::Message& message : *history) {
        if (const auto line = transcript_.line_for_message(message)) {
          show(*line);
        }
      }
    }
    is_history_shown_ = true;
    for (const v1::WatchResponse& event : std::exchange(pending_events_, {})) {
      show_event(event);
    }
    mark_shown_as_read();
  }

  void show_slash_commands(const base::Result<std::vector<v1::SlashCommand>>& commands) {
    if (!commands) {
      show("-- cannot load the bots' commands: " + describe(commands.error()));
      return;
    }
    for (const v1::SlashCommand& command : *commands) {
      show(base::escape_line(fmt::format("-- /{:<5}  {}{}({})", command.name(), command.description(),
                                         command.description().empty() ? "" : " ", command.bot())));
    }
  }

  void mark_shown_as_read() {
    auto ids = transcript_.take_unread();
    if (!ids.empty()) {
      worker_->mark_read(std::move(ids));
    }
  }

  void request_history() { worker_->fetch_history(kHistoryMessages); }

  void on_send_outcome(const std::string& body, const SendOutcome& outcome) {
    if (const auto* const done = std::get_if<client::Done<v1::SendMessageResponse>>(&outcome)) {
      if (const auto line = transcript_.line_for_message(done->response.message())) {
        show(*line);
      }
    } else if (const auto* const refused = std::get_if<client::Refused>(&outcome)) {
      show(fmt::format("!! NOT SENT: {}: {}", quoted_excerpt(body), describe(refused->error)));
    } else {
      const auto& unknown = std::get<client::Unknown>(outcome);
      show(fmt::format("!! UNKNOWN whether it was sent: {}: {}", quoted_excerpt(body),
                       describe(unknown.error)));
      show(fmt::format(
          "   to retry without a duplicate, run this with the same text:\n"
          "   {} send {} --request-id {} -- TEXT",
          context_.command_prefix(), recipient_arguments(transcript_.parties()), unknown.request_id));
      exit_code_ = ExitCode::unknown;
    }
  }

  void on_line_entered(std::optional<std::string> line) {
    if (line) {
      line->erase(line->find_last_not_of("\r\n") + 1);  // Pasted text may end with line breaks.
    }
    const auto command = line ? parse_slash_command(*line) : std::nullopt;
    if (!line || is_slash_command_named(command.value_or(""), "quit")) {
      is_quitting_ = true;
    } else if (is_slash_command_named(command.value_or(""), "help") || command == "/?") {
      show(
          "-- Enter sends. Arrow keys move the cursor and recall earlier lines.\n"
          "-- /help   show this help\n"
          "-- /quit   leave (or press Ctrl-D)\n"
          "-- //text  send \"/text\" (a bot that offers the command /text still runs it)");
      worker_->fetch_slash_commands();
    } else if (line->starts_with("//") && parse_slash_command(std::string_view(*line).substr(1))) {
      send(line->substr(1));
    } else if (command) {
      if (const std::string body(*command); can_send(body)) {
        worker_->send_slash_command(body);
      }
    } else if (!base::is_blank(*line)) {
      send(*std::move(line));
    }
  }

  // Shows an error and returns false if the body is not a valid message.
  bool can_send(const std::string& body) {
    const auto valid = check_body(body);
    if (!valid) {
      show(fmt::format("!! NOT SENT: {}: {}", quoted_excerpt(body), describe(valid.error())));
    }
    return valid.has_value();
  }

  void send(std::string body) {
    if (can_send(body)) {
      worker_->send(std::move(body));
    }
  }

  CliContext& context_;
  Mailbox mailbox_;
  ChatTranscript transcript_;
  LineEditor editor_;
  std::unique_ptr<ChatWorker> worker_;
  std::vector<v1::WatchResponse> pending_events_;  // Events that arrived before the history was shown.
  bool is_history_requested_ = false;
  bool is_history_shown_ = false;
  bool is_disconnected_ = false;
  bool is_quitting_ = false;
  ExitCode exit_code_ = ExitCode::done;
};

base::Result<ChatParties> look_up_room_parties(CliContext& context, const std::string& name) {
  if (!base::is_utf8(name)) {
    return std::unexpected(usage_error("the room's name is not UTF-8"));
  }
  v1::GetRoomRequest request;
  request.set_name(name);
  Progress progress("looking up " + base::escape_line(name));
  const auto response = context.client().read<v1::GetRoomResponse>(request, context.call_options(progress));
  if (!response) {
    return std::unexpected(response.error());
  }
  const v1::Room& room = response->room();
  if (!room.has_seat()) {
    return std::unexpected(base::refused(base::Code::permission_denied, "NOT_IN_ROOM",
                                         "you are not a member of this room; join it with parley join"));
  }
  return ChatParties{.own_id = context.profile().account_id, .peer = "#" + room.name(), .room_id = room.id()};
}

base::Result<ChatParties> look_up_direct_parties(CliContext& context, const std::string& name) {
  v1::GetAccountRequest request;
  request.set_name(name);
  Progress progress("looking up " + base::escape_line(name));
  auto response = context.client().get_account(request, context.call_options(progress));
  if (!response) {
    if (response.error().reason == "ACCOUNT_NOT_FOUND") {
      response.error().message += room_name_hint(context, name);
    }
    return std::unexpected(response.error());
  }
  return ChatParties{.own_id = context.profile().account_id,
                     .peer_id = response->account().id(),
                     .peer = response->account().name()};
}

base::Result<ChatParties> look_up_parties(CliContext& context, const std::string& name) {
  if (!is_group_name(name)) {
    return name.starts_with('#') ? look_up_room_parties(context, name)
                                 : look_up_direct_parties(context, name);
  }
  const auto group = find_group(context, name);
  if (!group) {
    return std::unexpected(group.error());
  }
  return ChatParties{.own_id = context.profile().account_id, .peer = name, .room_id = group->id()};
}

ExitCode run_chat(CliContext& context, const std::string& name) {
  if (context.json()) {
    return context.fail_usage(
        "chat is interactive and does not support --json; in scripts, use send and watch");
  }
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  if (const auto valid = check_name(name); !valid && !name.starts_with('#') && !is_group_name(name)) {
    return context.fail(valid.error());
  }
  if (::isatty(STDIN_FILENO) != 1 || ::isatty(STDOUT_FILENO) != 1) {
    return context.fail_usage("chat needs a terminal; in scripts, use send and watch");
  }
  // Block the signals before the client starts its threads, which inherit the signal mask.
  std::optional<SignalFd> signals(std::in_place,
                                  std::initializer_list<int>{SIGINT, SIGTERM, SIGHUP, SIGWINCH, SIGCONT});
  auto parties = look_up_parties(context, name);
  if (!parties) {
    // fail() may spend seconds on diagnosing the connection, so let signals end the process.
    signals.reset();
    return context.fail(parties.error());
  }
  if (context.interrupt_signal() != 0) {
    return ExitCode::unavailable;
  }
  InteractiveChat interactive(context, *std::move(parties));
  return interactive.run(*signals);
}

}  // namespace

void add_chat_command(Command& program) {
  const auto name = std::make_shared<std::string>();
  Command& command =
      add_command(program, "chat", "Chat interactively with a user or in a room", "parley chat bob");
  command.arguments = {conversation_argument(name_into(*name))};
  set_handler(command, [name](CliContext& context) { return run_chat(context, *name); });
}

}  // namespace parley::cli
