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

#include "base/text/trim_and_split.h"
#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/chat/chat_transcript.h"
#include "cli/chat/chat_worker.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/process/mailbox.h"
#include "cli/process/signal_fd.h"
#include "cli/terminal/line_editor.h"
#include "cli/terminal/terminal_escaping.h"
#include "client/watch.h"

namespace parley::cli {
namespace {

constexpr std::int32_t kHistoryMessages = 30;
constexpr std::size_t kQuotedChars = 40;

// Returns the first characters of a message in quotes, to identify the message in a status line.
std::string quote(const std::string& body) {
  const std::string_view shown = beginning(body, kQuotedChars);
  return fmt::format("\"{}{}\"", terminal_line(shown), shown.size() < body.size() ? "..." : "");
}

// Returns the shell arguments that make `parley send` address this conversation.
std::string whom_to_type(const ChatParties& parties) {
  if (parties.room_id == 0) {
    return fmt::format("{} --recipient-id {}", terminal_line(parties.peer), parties.peer_id);
  }
  std::string quoted = "'";
  for (const char c : terminal_line(parties.peer)) {
    quoted += c == '\'' ? R"('\'')" : std::string(1, c);
  }
  return quoted + "'";
}

bool is_latin(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

// Returns the trimmed line if it is a slash command: "/?", or "/word" with optional arguments. Returns
// nullopt for ordinary text, which includes "/etc/hosts", "/ 2", "//foo();" and any text with several lines.
std::optional<std::string_view> command_in(std::string_view line) {
  const std::string_view trimmed = base::trimmed(line);
  const std::string_view word = trimmed.substr(0, trimmed.find(' '));
  const bool is_word = word.size() > 1 && std::ranges::all_of(word.substr(1), is_latin);
  const bool is_command = line.starts_with('/') && !trimmed.contains('\n') && (is_word || word == "/?");
  return is_command ? std::optional(trimmed) : std::nullopt;
}

// Compares `command` with the lowercase `name`, ignoring case.
bool is_called(std::optional<std::string_view> command, std::string_view name) {
  return command && std::ranges::equal(*command, name, [](char typed, char letter) {
           return typed == letter || (is_latin(typed) && (typed | ' ') == letter);
         });
}

class Chat final : public client::WatchHandler {
 public:
  Chat(Session& session, ChatParties parties)
      : session_(session),
        log_(std::move(parties)),
        editor_(terminal_line(session.profile().account) + "> ",
                [this](std::optional<std::string> line) { entered(std::move(line)); }),
        sender_(std::make_unique<ChatSender>(session.client(), log_.parties(), mailbox_, callbacks())) {}

  ExitCode run(const Signals& signals) {
    editor_.print_above(fmt::format("-- you are talking to {}; /help helps, /quit leaves",
                                    terminal_line(log_.parties().peer)));
    auto watch =
        std::make_unique<client::Watch>(session_.client(), client::WatchStart{.all_events = true}, *this);
    while (!leaving_) {
      std::array<pollfd, 3> files = {pollfd{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0},
                                     pollfd{.fd = mailbox_.file(), .events = POLLIN, .revents = 0},
                                     pollfd{.fd = signals.file(), .events = POLLIN, .revents = 0}};
      ::poll(files.data(), files.size(), -1);
      while (const auto signal = signals.take()) {
        if (*signal == SIGWINCH) {
          editor_.on_resize();
        } else if (*signal == SIGCONT) {
          editor_.on_continue();
        } else {
          leaving_ = true;
        }
      }
      mailbox_.run_all();
      if (!leaving_ && files[0].revents != 0) {
        editor_.on_readable();
      }
    }
    watch.reset();
    sender_->stop();
    mailbox_.run_all();  // Show the outcomes of the last sends.
    return code_;
  }

  // The WatchHandler methods run on the watch's thread.
  void on_connected(const std::string& server, std::uint64_t) override {
    mailbox_.post([this, server] {
      if (!history_was_asked_) {
        history_was_asked_ = true;
        sender_fetch_history();
      }
      if (in_trouble_) {
        show(fmt::format("-- connected again, to {}", server));
      }
      in_trouble_ = false;
    });
  }
  void on_event(const v1::WatchResponse& event) override {
    if (event.has_heartbeat()) {
      return;
    }
    mailbox_.post([this, event] {
      if (history_is_shown_) {
        show_event(event);
      } else {
        waiting_.push_back(event);
      }
    });
  }
  void on_resync() override {
    mailbox_.post([this] { sender_fetch_history(); });
  }
  void on_trouble(const std::string& server, const base::Error& error) override {
    mailbox_.post([this, server, error] {
      if (!in_trouble_) {
        show(fmt::format("-- {}: {}; asking another node", server, describe(error)));
      }
      in_trouble_ = true;
    });
  }
  void on_end(const base::Error& error) override {
    mailbox_.post([this, error] {
      show("-- the conversation ends: " + describe(error));
      code_ = exit_code_of(error);
      leaving_ = true;
    });
  }

 private:
  ChatCallbacks callbacks() {
    return {
        .on_sent = [this](const std::string& body, const SendOutcome& outcome) { sent(body, outcome); },
        .on_retry =
            [this](const std::string& body, const client::Retry& retry) {
              show(fmt::format("-- {}, asking again: {}",
                               retry.error.outcome == base::Outcome::unknown ? "unknown whether it was sent"
                                                                             : "not sent yet",
                               quote(body)));
            },
        .on_history = [this](const auto& history) { show_history(history); }};
  }

  void show(std::string_view line) { editor_.print_above(line); }

  void show_event(const v1::WatchResponse& event) {
    if (const auto line = log_.event(event)) {
      show(*line);
    }
    mark_shown_as_read();
  }

  void show_history(const base::Result<std::vector<v1::Message>>& history) {
    if (!history) {
      show("-- the history could not be read: " + describe(history.error()));
    } else {
      for (const v1::Message& message : *history) {
        if (const auto line = log_.message(message)) {
          show(*line);
        }
      }
    }
    history_is_shown_ = true;
    for (const v1::WatchResponse& event : std::exchange(waiting_, {})) {
      show_event(event);
    }
    mark_shown_as_read();
  }

  void mark_shown_as_read() {
    auto ids = log_.take_unread();
    if (!ids.empty()) {
      sender_->mark_read(std::move(ids));
    }
  }

  void sender_fetch_history() { sender_->fetch_history(kHistoryMessages); }

  void sent(const std::string& body, const SendOutcome& outcome) {
    if (const auto* const done = std::get_if<client::Done<v1::SendMessageResponse>>(&outcome)) {
      if (const auto line = log_.message(done->answer.message())) {
        show(*line);
      }
    } else if (const auto* const refused = std::get_if<client::Refused>(&outcome)) {
      show(fmt::format("!! NOT SENT: {}: {}", quote(body), describe(refused->error)));
    } else {
      const auto& unknown = std::get<client::Unknown>(outcome);
      show(fmt::format("!! UNKNOWN whether it was sent: {}: {}", quote(body), describe(unknown.error)));
      show(
          fmt::format("   this with the same text asks again, and never sends it twice:\n"
                      "   {} send {} --request-id {} -- TEXT",
                      session_.program(), whom_to_type(log_.parties()), unknown.request_id));
      code_ = ExitCode::unknown;
    }
  }

  void entered(std::optional<std::string> line) {
    if (line) {
      line->erase(line->find_last_not_of("\r\n") + 1);  // Pasted text may end with line breaks.
    }
    const auto command = line ? command_in(*line) : std::nullopt;
    if (!line || is_called(command, "/quit")) {
      leaving_ = true;
    } else if (is_called(command, "/help") || command == "/?") {
      show(
          "-- Enter sends the line. Arrow keys move in it and bring back earlier ones.\n"
          "-- /help   this\n"
          "-- /quit   leave (so does Ctrl-D)\n"
          "-- //text  sends \"/text\"");
    } else if (line->starts_with("//") && command_in(std::string_view(*line).substr(1))) {
      send(line->substr(1));
    } else if (command) {
      show(fmt::format("-- there is no command {}; /help tells which there are, /{} sends it as text",
                       terminal_line(*command), terminal_line(*command)));
    } else if (!is_blank(*line)) {
      send(*std::move(line));
    }
  }

  void send(std::string body) {
    if (const auto good = check_body(body); !good) {
      show(fmt::format("!! NOT SENT: {}: {}", quote(body), describe(good.error())));
      return;
    }
    sender_->send(std::move(body));
  }

  Session& session_;
  Mailbox mailbox_;
  ChatLog log_;
  LineEditor editor_;
  std::unique_ptr<ChatSender> sender_;
  std::vector<v1::WatchResponse> waiting_;  // Events that arrived before the history was shown.
  bool history_was_asked_ = false;
  bool history_is_shown_ = false;
  bool in_trouble_ = false;
  bool leaving_ = false;
  ExitCode code_ = ExitCode::done;
};

ExitCode chat(Session& session, const std::string& name) {
  if (session.json()) {
    return session.fail_usage("chat is a conversation on a terminal, not JSON; scripts use send and watch");
  }
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  if (const auto good = check_name(name); !good && !name.starts_with('#')) {
    return session.fail(good.error());
  }
  if (::isatty(STDIN_FILENO) != 1 || ::isatty(STDOUT_FILENO) != 1) {
    return session.fail_usage("chat needs a terminal; scripts use send and watch");
  }
  // Block the signals before the client starts its threads, which inherit the signal mask.
  std::optional<Signals> signals(std::in_place,
                                 std::initializer_list<int>{SIGINT, SIGTERM, SIGHUP, SIGWINCH, SIGCONT});
  if (name.starts_with('#')) {
    const auto room = Errand(session).room(name);
    if (!room || !room->has_seat()) {
      return room ? session.fail(base::refused(base::Code::permission_denied, "NOT_IN_ROOM",
                                               "you are not in this room; parley join lets you in"))
                  : room.error();
    }
    return Chat(session,
                {.own_id = session.profile().account_id, .peer = "#" + room->name(), .room_id = room->id()})
        .run(*signals);
  }
  v1::GetAccountRequest request;
  request.set_name(name);
  base::Result<v1::GetAccountResponse> peer;
  {
    Progress progress("looking for " + terminal_line(name));
    client::CallOptions call = session.call(progress);
    peer = session.client().get_account(request, call);
  }
  if (!peer) {
    // fail() may spend seconds on diagnosing the connection, so let signals end the process.
    signals.reset();
    return session.fail(peer.error());
  }
  if (session.interrupted_by() != 0) {
    return ExitCode::unavailable;
  }
  Chat open(session, {.own_id = session.profile().account_id,
                      .peer_id = peer->account().id(),
                      .peer = peer->account().name()});
  return open.run(*signals);
}

}  // namespace

void add_chat_command(Command& program) {
  const auto name = std::make_shared<std::string>();
  Command& command =
      add_command(program, "chat", "An open conversation: type, and see what comes in", "parley chat bob");
  command.arguments = {{.name = "NAME", .about = "With whom: a name, or '#room'", .take = name_into(*name)}};
  command.run = [name](Session& session) { return chat(session, *name); };
}

}  // namespace parley::cli
