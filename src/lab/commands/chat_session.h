// ChatSession executes the commands of `parley-lab client`, and prints their results as text or as JSON. It
// remembers the account for which the user acts. One thread uses it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lab/chat/requests.h"
#include "lab/commands/subcommand.h"
#include "lab/net/tcp_client.h"

namespace parley::lab {

class ChatSession {
 public:
  enum class Format : std::uint8_t { text, json };

  ChatSession(TcpClient& client, std::optional<Credentials> account, Format format);

  [[nodiscard]] ExitCode run_command(const std::vector<std::string>& words);
  // Executes each line of standard input, even after a failure. Returns the exit code of the first command
  // that failed.
  [[nodiscard]] ExitCode run_input_lines();

 private:
  [[nodiscard]] ExitCode run_line(std::string_view line);
  void update_account(const Request& executed);
  void print_success(const Request& request, const Response& response) const;
  [[nodiscard]] ExitCode report_no_answer(const Request& request) const;
  [[nodiscard]] ExitCode report_refusal(const Response& response) const;
  [[nodiscard]] ExitCode report_failure(ExitCode code, std::string_view message) const;

  TcpClient& client_;
  std::optional<Credentials> account_;
  Format format_;
};

}  // namespace parley::lab
