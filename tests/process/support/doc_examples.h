// Extracts the example terminal sessions from a Markdown page, runs their commands unchanged, and compares
// the output with the page.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace parley::testing {

struct DocCommand {
  int line = 0;        // The line number in the page.
  std::string text;    // The command, including its continuation lines.
  std::string output;  // The output that the page shows.
};

struct DocPage {
  std::vector<DocCommand> commands;  // In the order of the page.
  std::vector<std::string> errors;   // One for each block that cannot be run.
};

// Reads the commands of every fenced block that contains `word`. A line that starts with "$ " is a command,
// and a trailing backslash continues it on the next line. A command's output consists of the lines between
// that command and the next one.
[[nodiscard]] DocPage read_doc_page(const std::string& markdown, std::string_view word);

// Runs all commands in a single bash process, so that variables carry over. The commands run in `folder`,
// with no input. Returns each command's combined stdout and stderr.
[[nodiscard]] std::vector<std::string> run_doc_commands(const std::vector<DocCommand>& commands,
                                                        const std::filesystem::path& folder);

// Returns whether `printed` matches `documented`. White space is ignored. So are the values of "ageMs" and of
// JSON strings that hold a number, a UUID or a timestamp. "…" in `documented` matches any text.
[[nodiscard]] bool is_as_documented(const std::string& documented, const std::string& printed);

}  // namespace parley::testing
