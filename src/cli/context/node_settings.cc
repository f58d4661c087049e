#include "cli/context/node_settings.h"

#include <fmt/format.h>
#include <toml++/toml.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

#include "base/os/read_file.h"

namespace parley::cli {
namespace {

// Splits `text` into lines that keep their line endings.
std::vector<std::string> split_settings_lines(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::size_t length = std::min(text.find('\n'), text.size() - 1) + 1;
    lines.emplace_back(text.substr(0, length));
    text.remove_prefix(length);
  }
  return lines;
}

std::string format_setting(const std::string& key, const std::string& value) {
  if (key == "id") {
    return "id = " + value;
  }
  std::string escaped;
  for (const char c : value) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < ' ' || byte == 0x7f) {
      escaped += fmt::format("\\u{:04x}", byte);
    } else {
      escaped.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
    }
  }
  return fmt::format("{} = \"{}\"", key, escaped);
}

// Returns the comment at the end of a line that sets a key, with a leading space. A # inside a quoted value
// does not begin a comment. The comment therefore begins at the first # for which the text before it parses
// as a valid setting.
std::string trailing_comment(const std::string& line) {
  for (std::size_t at = line.find('#'); at != std::string::npos; at = line.find('#', at + 1)) {
    if (parse_node_settings(line.substr(0, at))) {
      return " " + line.substr(at, line.find_first_of("\r\n", at) - at);
    }
  }
  return {};
}

// Returns the index of the line with the commented-out example for `key`. A line inside a multi-line string
// may look like an example, but is not a comment. The function skips such lines, which it recognizes with the
// help of `table`, the parsed file.
std::optional<std::size_t> find_example_line(const std::vector<std::string>& lines, const toml::table& table,
                                             const std::string& key) {
  const std::string start = "#" + key + " = ";
  for (std::size_t index = 0; index < lines.size(); ++index) {
    const auto spans_line = [line_number = index + 1](const auto& setting) {
      const toml::source_region& region = setting.second.source();
      return region.begin.line < line_number && line_number <= region.end.line;
    };
    if (lines[index].starts_with(start) && std::none_of(table.begin(), table.end(), spans_line)) {
      return index;
    }
  }
  return std::nullopt;
}

std::optional<std::string> settings_file_from_environment() {
  const char* const named = std::getenv("PARLEYD_CONFIG");
  return named != nullptr && *named != '\0' ? std::optional<std::string>(named) : std::nullopt;
}

}  // namespace

std::expected<SettingValues, std::string> parse_node_settings(std::string_view text) {
  try {
    SettingValues values;
    const toml::table table = toml::parse(text);
    for (const auto& [key, value] : table) {
      std::string& as_text = values[std::string(key.str())];
      if (value.is_integer()) {
        as_text = std::to_string(value.as_integer()->get());
      } else if (value.is_boolean()) {
        as_text = value.as_boolean()->get() ? "true" : "false";
      } else {
        as_text = value.value_or(std::string());
      }
    }
    return values;
  } catch (const toml::parse_error& error) {
    return std::unexpected(fmt::format("line {}: {}", error.source().begin.line, error.description()));
  }
}

std::string edit_node_settings(std::string_view text, const SettingChanges& changes) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  const std::string prefix(text.starts_with(kByteOrderMark) ? kByteOrderMark : "");
  text.remove_prefix(prefix.size());
  const std::string newline = text.contains("\r\n") ? "\r\n" : "\n";
  const toml::table table = toml::parse(text);
  // Edits change the elements of `lines` but never move them, so the parser's line numbers stay valid.
  std::vector<std::string> lines = split_settings_lines(text);
  if (!lines.empty() && !lines.back().ends_with('\n')) {
    lines.back() += newline;
  }
  std::string appended;
  for (const auto& [key, value] : changes) {
    if (const toml::node* const present = table.get(key)) {
      const std::size_t first = present->source().begin.line - 1;
      const std::size_t last = std::min<std::size_t>(present->source().end.line, lines.size()) - 1;
      const std::string comment = trailing_comment(lines[first]);
      for (std::size_t line = first; line <= last; ++line) {
        lines[line] = value ? "" : "#" + lines[line];
      }
      lines[first] += value ? format_setting(key, *value) + comment + newline : "";
    } else if (value) {
      const auto example = find_example_line(lines, table, key);
      (example ? lines[*example] : appended) += format_setting(key, *value) + newline;
    }
  }
  return fmt::format("{}{}{}", prefix, fmt::join(lines, ""), appended);
}

std::string value_of(const SettingValues& settings, const std::string& key) {
  const auto found = settings.find(key);
  return found == settings.end() ? std::string() : found->second;
}

std::string default_settings_file() {
  return settings_file_from_environment().value_or(kPackagedSettingsFile);
}

std::string find_installed_data_folder() {
  if (!settings_file_from_environment() && ::geteuid() != 0) {
    return {};
  }
  const auto settings = parse_node_settings(base::read_text_file(default_settings_file()).value_or(""));
  const std::string folder = settings ? value_of(*settings, "data") : "";
  return !folder.empty() && ::access((folder + "/log").c_str(), F_OK) == 0 ? folder : "";
}

}  // namespace parley::cli
