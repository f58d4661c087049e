#include "tests/process/support/doc_examples.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <regex>
#include <sstream>

#include "base/ensure.h"
#include "tests/support/read_file_or_empty.h"

namespace parley::testing {
namespace {

constexpr std::string_view kPrompt = "$ ";
constexpr std::string_view kFence = "```";
constexpr std::string_view kWildcard = "…";

// Adds the commands of one fenced block to `page`. `line` is the line number of the opening fence.
void read_block(const std::vector<std::string>& block, int line, DocPage& page) {
  if (!block.front().starts_with(kPrompt)) {
    page.errors.push_back(fmt::format("line {}: a block that is run begins with \"$ \"", line + 1));
    return;
  }
  bool is_continued = false;
  for (const std::string& text : block) {
    ++line;
    if (is_continued) {
      page.commands.back().text += text + "\n";
    } else if (text.starts_with(kPrompt)) {
      page.commands.push_back({.line = line, .text = text.substr(kPrompt.size()) + "\n"});
    } else {
      page.commands.back().output += text + "\n";
      continue;
    }
    is_continued = text.ends_with('\\');
  }
}

// Removes white space, and replaces the values that vary between runs with fixed placeholders.
std::string normalize_output(const std::string& text) {
  const std::regex time(R"("\d{4}-\d\d-\d\dT[\d:.]+Z")");
  const std::regex uuid(R"("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")");
  const std::regex number_string(R"("\d+")");
  const std::regex age(R"("ageMs":\d+)");
  std::string normalized;
  std::ranges::copy_if(text, std::back_inserter(normalized), [](char at) { return at > ' ' || at < 0; });
  normalized = std::regex_replace(normalized, time, "\"TIME\"");
  normalized = std::regex_replace(normalized, uuid, "\"UUID\"");
  normalized = std::regex_replace(normalized, number_string, "\"0\"");
  return std::regex_replace(normalized, age, "\"ageMs\":0");
}

}  // namespace

DocPage read_doc_page(const std::string& markdown, std::string_view word) {
  const std::regex whole_word(fmt::format(R"(\b{}\b)", word));
  const auto has_word = [&](const std::string& text) { return std::regex_search(text, whole_word); };
  DocPage page;
  std::istringstream lines(markdown);
  std::vector<std::string> block;
  bool in_block = false;
  int number = 0;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    if (!line.starts_with(kFence)) {
      if (in_block) {
        block.push_back(line);
      }
      continue;
    }
    if (in_block && std::ranges::any_of(block, has_word)) {
      read_block(block, number - 1 - static_cast<int>(block.size()), page);
    }
    in_block = !in_block;
    block.clear();
  }
  return page;
}

std::vector<std::string> run_doc_commands(const std::vector<DocCommand>& commands,
                                          const std::filesystem::path& folder) {
  const auto file = [&folder](std::size_t number) { return folder / fmt::format("output-{}", number); };
  const auto script = folder / "session.sh";
  {
    std::ofstream out(script);
    for (std::size_t i = 0; i < commands.size(); ++i) {
      out << "{ " << commands[i].text << "} >" << file(i).string() << " 2>&1 </dev/null\n";
    }
  }
  const std::string bash = fmt::format("cd {} && bash {}", folder.string(), script.string());
  // NOLINTNEXTLINE(bugprone-command-processor): the examples are shell commands
  [[maybe_unused]] const int status = std::system(bash.c_str());
  std::vector<std::string> printed;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    printed.push_back(read_file_or_empty(file(i)));
  }
  return printed;
}

bool is_as_documented(const std::string& documented, const std::string& printed) {
  const std::string expected = normalize_output(documented);
  const std::string actual = normalize_output(printed);
  // Match the pieces between the wildcards in order. The first piece must be at the start of the output, and
  // the last piece at its end.
  std::size_t at = 0;
  std::size_t from = 0;
  while (true) {
    const std::size_t to = expected.find(kWildcard, from);
    const std::string_view piece = std::string_view(expected).substr(from, to - from);
    if (to == std::string::npos) {
      return from == 0 ? actual == expected : actual.size() >= at + piece.size() && actual.ends_with(piece);
    }
    const std::size_t found = actual.find(piece, at);
    if (found == std::string::npos || (from == 0 && found != 0)) {
      return false;
    }
    at = found + piece.size();
    from = to + kWildcard.size();
  }
}

}  // namespace parley::testing
