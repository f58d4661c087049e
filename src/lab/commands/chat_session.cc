#include "lab/commands/chat_session.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstddef>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <utility>
#include <variant>

#include "base/text/normalize_text.h"
#include "base/text/trim_and_split.h"
#include "lab/chat/request_json.h"
#include "lab/commands/chat_operations.h"
#include "lab/commands/console.h"

namespace parley::lab {
namespace {

constexpr std::size_t kMaxInputLine_bytes = 8192;

// Reads one line from stdin, or returns nullopt at the end of the input. Of a line that is too long, only
// kMaxInputLine_bytes + 1 bytes are kept, which is enough for the caller to see that it exceeds the limit.
std::optional<std::string> read_input_line() {
  std::string line;
  int byte = std::getchar();
  if (byte == EOF) {
    return std::nullopt;
  }
  for (; byte != EOF && byte != '\n'; byte = std::getchar()) {
    if (line.size() <= kMaxInputLine_bytes) {
      line.push_back(static_cast<char>(byte));
    }
  }
  return line;
}

std::string_view outcome_name(ExitCode code) {
  switch (code) {
    case ExitCode::done:
      return "done";
    case ExitCode::failed:
      return "refused";
    case ExitCode::usage:
      return "usage";
    case ExitCode::unavailable:
      return "unavailable";
    case ExitCode::outcome_unknown:
      return "unknown";
  }
  std::unreachable();
}

// Prints only ASCII, so that the JSON is safe on a terminal.
void print_json_outcome(ExitCode code, nlohmann::json fields) {
  fields["outcome"] = outcome_name(code);
  print_line(fields.dump(-1, ' ', /*ensure_ascii=*/true, nlohmann::json::error_handler_t::replace));
}

}  // namespace

ChatSession::ChatSession(TcpClient& client, std::optional<Credentials> account, Format format)
    : client_(client), account_(std::move(account)), format_(format) {}

ExitCode ChatSession::run_command(const std::vector<std::string>& words) {
  const auto request = parse_operation(words, account_);
  if (!request) {
    return report_failure(ExitCode::usage, request.error());
  }
  const std::optional<Response> response = client_.execute(*request);
  if (!response) {
    return report_no_answer(*request);
  }
  if (response->refusal) {
    return report_refusal(*response);
  }
  update_account(*request);
  print_success(*request, *response);
  return ExitCode::done;
}

ExitCode ChatSession::run_input_lines() {
  const bool is_terminal = ::isatty(STDIN_FILENO) != 0;
  if (is_terminal) {
    fmt::print(stderr, "Type help to list the commands, and quit to leave.\n");
  }
  ExitCode first_failure = ExitCode::done;
  for (;;) {
    if (is_terminal) {
      fmt::print(stderr, "> ");
    }
    std::optional<std::string> line;
    client_.run_during([&line] { line = read_input_line(); });
    if (!line && is_terminal) {
      fmt::print(stderr, "\n");  // Ctrl-D leaves the cursor after the prompt.
    }
    if (!line || base::trimmed(*line) == "quit") {
      return first_failure;
    }
    const ExitCode code = run_line(*line);
    first_failure = first_failure == ExitCode::done ? code : first_failure;
  }
}

ExitCode ChatSession::run_line(std::string_view line) {
  if (line.size() > kMaxInputLine_bytes) {
    return report_failure(ExitCode::usage,
                          fmt::format("the line is longer than {} bytes", kMaxInputLine_bytes));
  }
  if (line.contains('\0')) {
    return report_failure(ExitCode::usage, "the line contains a zero byte; save the commands as UTF-8");
  }
  const std::string normalized = base::normalize_text(line);
  const std::string_view command = base::trimmed(normalized);
  if (command == "help") {
    fmt::print(stderr, "{}\n", fmt::join(operations_help(), "\n"));
  } else if (!command.empty() && !command.starts_with('#')) {
    return run_command(split_operation(command));
  }
  return ExitCode::done;
}

void ChatSession::update_account(const Request& executed) {
  if (const auto* const creation = std::get_if<CreateAccount>(&executed)) {
    account_ = creation->account;
  } else if (const auto* const login = std::get_if<LogIn>(&executed)) {
    account_ = login->account;
  } else if (std::holds_alternative<DeleteAccount>(executed)) {
    account_.reset();
  }
}

void ChatSession::print_success(const Request& request, const Response& response) const {
  if (format_ == Format::json) {
    print_json_outcome(ExitCode::done, nlohmann::json::parse(format_response(response)));
    return;
  }
  for (const std::string& line : describe_success(request, response)) {
    print_line(line);
  }
}

ExitCode ChatSession::report_no_answer(const Request& request) const {
  const std::string_view message = is_write(request)
                                       ? "no server answered, so the change may or may not have taken effect"
                                       : "no server answered";
  if (client_.has_reported_problem()) {
    return report_failure(ExitCode::usage, fmt::format("{}; correct --protocol or --servers", message));
  }
  return report_failure(
      is_write(request) ? ExitCode::outcome_unknown : ExitCode::unavailable,
      fmt::format("{}; check that enough servers are running (Raft needs a majority)", message));
}

ExitCode ChatSession::report_refusal(const Response& response) const {
  if (format_ == Format::text) {
    return report_failure(ExitCode::failed, describe(*response.refusal));
  }
  nlohmann::json fields = nlohmann::json::parse(format_response(response));
  fields["error"] = describe(*response.refusal);
  print_json_outcome(ExitCode::failed, std::move(fields));
  return ExitCode::failed;
}

ExitCode ChatSession::report_failure(ExitCode code, std::string_view message) const {
  if (format_ == Format::json) {
    print_json_outcome(code, {{"error", message}});
  } else {
    print_error(message);
  }
  return code;
}

}  // namespace parley::lab
