// The `setup` command. This file asks the operator for the required values that no flag provides, and prints
// the progress and the result. The work is done in cli/setup.
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <memory>

#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/commands/program.h"
#include "cli/commands/setup_options.h"
#include "cli/setup/chat_address.h"
#include "cli/setup/inspection.h"
#include "cli/setup/run_setup.h"
#include "cli/terminal/qr_code.h"

namespace parley::cli {
namespace {

// Repeats `question` until `accept` succeeds. Returns false if --json is set, if standard input is not a
// terminal, or if the input ends.
bool ask_operator(const CliContext& context, const std::string& question, const ValueParser& accept) {
  if (context.json() || ::isatty(STDIN_FILENO) != 1) {
    return false;
  }
  for (std::string answer; std::fputs(question.c_str(), stderr) >= 0 && std::getline(std::cin, answer);) {
    const ParseStatus accepted = accept(std::string(base::trimmed(answer)));
    if (accepted) {
      return true;
    }
    print_diagnostic(accepted.error());
  }
  return false;
}

// Parses the join line in `words`. If the only word is "-", reads the join line from standard input instead.
// Reading continues until the join line is complete, so that the pasted text may contain line breaks.
std::expected<setup::JoinLine, std::string> read_join_line(const std::vector<std::string>& words,
                                                           bool as_json) {
  if (words != std::vector<std::string>{"-"}) {
    return setup::parse_join_line(fmt::format("{}", fmt::join(words, " ")));
  }
  if (::isatty(STDIN_FILENO) == 1) {
    print_prompt("Paste the line from `parley cluster invite`. If nothing happens then, press Ctrl-D.\n",
                 as_json);
  }
  constexpr std::size_t kMaxPastedBytes = 16'384;
  std::string pasted;
  for (char c = 0; pasted.size() < kMaxPastedBytes && std::cin.get(c);) {
    pasted += c;
    if (c == '\n' && setup::parse_join_line(pasted)) {
      break;
    }
  }
  return setup::parse_join_line(pasted);
}

// Asks the operator for the values that neither the flags nor the machine's settings provide.
base::Result<void> ask_missing(const CliContext& context, const SetupArgs& args,
                               const setup::Machine& machine, setup::Request& request) {
  const auto accept_domain = [&request](const std::string& answer) -> ParseStatus {
    const auto address = setup::parse_chat_address(answer);
    request.chat = address ? std::optional(*address) : std::nullopt;
    return address ? ParseStatus() : std::unexpected(address.error());
  };
  if (!request.chat && !request.join && !setup::chat_address_of(machine.settings) &&
      !ask_operator(context, "The domain at which users will open the chat, such as chat.example.org: ",
                    accept_domain)) {
    return std::unexpected(usage_error(
        std::string("name the chat's domain with --domain, such as --domain chat.example.org") +
        (request.restore ? "" : ", or paste the line from `parley cluster invite` to join a cluster")));
  }
  const auto accept_purpose = [&request](const std::string& answer) -> ParseStatus {
    request.restore->is_real = answer == "real";
    return answer == "real" || answer == "rehearsal" ? ParseStatus()
                                                     : std::unexpected("type real or rehearsal");
  };
  if (request.restore && !request.restore->is_real && !args.is_rehearsal &&
      !ask_operator(context,
                    "Does this chat replace the original (real), or is it a test beside it (rehearsal)?\n"
                    "A rehearsal sends no pushes or webhook calls, and leaves the backups alone. Type real "
                    "or rehearsal: ",
                    accept_purpose)) {
    return std::unexpected(
        usage_error("add --real if the restored chat replaces the original, or --rehearsal if "
                    "it is a test beside the original"));
  }
  return {};
}

void print_setup_summary(const setup::Summary& summary, bool omits_qr_code) {
  winsize window{};
  const bool is_terminal = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0;
  print_line("");
  // Text for a pipe is not wrapped, so that scripts can search it.
  std::ranges::for_each(
      setup::format_summary(summary,
                            window.ws_col == 0 ? SIZE_MAX : std::min<std::size_t>(window.ws_col, 100)),
      print_line);
  if (summary.admin_link.empty()) {
    return;
  }
  print_line("");
  const char* const terminal_type = std::getenv("TERM");
  const bool has_colors =
      is_terminal && (terminal_type == nullptr || std::string_view(terminal_type) != "dumb");
  if (!omits_qr_code) {
    std::ranges::for_each(draw_qr_code(summary.admin_link, has_colors), print_line);
  }
  print_line("Open this link to create the admin's account. It works once, within 7 days:");
  print_line(summary.admin_link);
}

// Prints an error of this command. Its message can have several lines and already says what to do next, so it
// is printed without a further hint.
ExitCode report_setup_error(const CliContext& context, const base::Error& error) {
  print_stderr(context.json() ? to_json(error) : "parley: " + base::escape_multiline(error.message, "  "));
  return error.outcome == base::Outcome::unknown ? ExitCode::unknown : exit_code_of(error);
}

base::Result<setup::Summary> run_with_progress(CliContext& context, const setup::Request& request,
                                               const setup::Machine& machine) {
  // A closed output, as after a dropped SSH connection, must not end the process between two steps.
  std::signal(SIGPIPE, SIG_IGN);
  // The first Ctrl-C can make setup undo its changes. A second Ctrl-C must not end the process during that.
  Progress progress("checking this machine", {.second_signal_terminates = false});
  const auto begin_step = [&](const std::string& text) {
    progress.set_text("working");
    if (!context.json()) {
      progress.print_notice(base::escape_line(text));
    }
  };
  const auto warn = [&](const setup::Warning& warning) {
    progress.print_notice(context.json() ? fmt::format(R"({{"warning":{{"reason":"{}","message":{}}}}})",
                                                       warning.reason, json_string(warning.text))
                                         : "warning: " + base::escape_line(warning.text));
  };
  return setup::run_setup(
      request, machine,
      {.begin_step = begin_step, .warn = warn, .stop = context.call_options(progress).stop});
}

ExitCode set_up_machine(CliContext& context, const SetupArgs& args) {
  setup::Request request = args.request;
  if (!args.join_words.empty()) {
    const auto line = read_join_line(args.join_words, context.json());
    if (!line) {
      return context.fail_usage(line.error());
    }
    request.join = *line;
  }
  if (!args.restore.location.empty()) {
    request.restore = args.restore;
  }
  const auto lock = setup::lock_machine(request);
  const auto machine = lock ? setup::inspect_machine(request) : std::unexpected(lock.error());
  const auto answered =
      machine ? ask_missing(context, args, *machine, request) : std::unexpected(machine.error());
  const auto summary =
      answered ? run_with_progress(context, request, *machine) : std::unexpected(answered.error());
  if (!summary) {
    return report_setup_error(context, summary.error());
  }
  if (context.json()) {
    print_line(setup::summary_json(*summary));
  } else {
    print_setup_summary(*summary, args.omits_qr_code);
  }
  return ExitCode::done;
}

}  // namespace

void add_setup_command(Command& program) {
  const auto args = std::make_shared<SetupArgs>();
  Command& command = add_command(program, "setup",
                                 "Set up this machine as a new chat, an additional node, or a restored chat",
                                 "parley setup --domain chat.example.org");
  command.options = setup_options(*args);
  set_handler(command, [args](CliContext& context) { return set_up_machine(context, *args); });
}

}  // namespace parley::cli
