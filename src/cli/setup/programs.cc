#include "cli/setup/programs.h"

#include "base/os/read_file.h"
#include "base/os/temporary_folder.h"
#include "base/text/trim_and_split.h"
#include "cli/launcher/child_process.h"
#include "cli/setup/reporter.h"

namespace parley::cli::setup {

base::Result<std::string> run_program(const std::vector<std::string>& command, const std::stop_token& stop) {
  const auto folder = base::TemporaryFolder::create("parley-setup");
  if (!folder) {
    return refusal("PROGRAM", folder.error());
  }
  const std::string log = folder->path() + "/output";
  auto child = launcher::ChildProcess::start(command, log, launcher::ProcessGroup::separate);
  if (!child) {
    return refusal("PROGRAM", child.error());
  }
  // The wait has no practical time limit, because restoring a large backup can take days.
  if (!poll_until([&child] { return child->poll_exit().has_value(); }, std::chrono::years(1), stop)) {
    return std::unexpected(base::refused(base::Code::cancelled, "INTERRUPTED", "interrupted"));
  }
  std::string output(base::trimmed(base::read_regular_file(log).value_or("")));
  if (child->wait() != 0) {
    return refusal("PROGRAM", output.empty() ? command.front() + " failed, or is not installed" : output);
  }
  return output;
}

std::string last_lines(std::string text, std::size_t count) {
  text = "\n" + std::string(base::trimmed(text));
  std::size_t start = text.size();
  for (std::size_t line = 0; line < count && start > 0; ++line) {
    start = text.rfind('\n', start - 1);
  }
  return text.substr(start + 1);
}

}  // namespace parley::cli::setup
