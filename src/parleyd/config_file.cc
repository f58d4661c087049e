#include "parleyd/config_file.h"

#include <toml++/toml.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/os/read_file.h"
#include "base/text/closest_name.h"
#include "base/text/normalize_text.h"
#include "base/text/trim_and_split.h"
#include "chat/model/request_validation.h"

namespace parley::parleyd {
namespace {

enum class Kind : std::uint8_t { text, number, text_or_number, boolean };

struct Key {
  std::string_view name;
  Kind kind;
  // A valid value, which the error for a value of the wrong type shows. Only the listening addresses have an
  // example, because people are likely to write a bare port number there, as in `http = 8080`.
  std::string_view example;
};

constexpr Key kKeys[] = {
    {"acme", Kind::text},
    {"acme-ca", Kind::text},
    {"acme-email", Kind::text},
    {"advertise-client", Kind::text},
    {"advertise-http", Kind::text},
    {"advertise-peer", Kind::text},
    {"backup-every", Kind::text},
    {"backup-keep", Kind::text_or_number},
    {"backup-key-file", Kind::text},
    {"backup-to", Kind::text},
    {"certificate", Kind::text},
    {"certificate-key", Kind::text},
    {"client", Kind::text, "127.0.0.1:7700"},
    {"cluster", Kind::text},
    {"data", Kind::text},
    {"file-cache", Kind::text_or_number},
    {"file-store", Kind::text},
    {"http", Kind::text, "127.0.0.1:8080"},
    {"id", Kind::number},
    {"insecure", Kind::boolean},
    {"join", Kind::text},
    {"keep-files", Kind::text},
    {"outgoing-allow", Kind::text},
    {"outgoing-ca", Kind::text},
    {"outgoing-proxy", Kind::text},
    {"peer", Kind::text, "127.0.0.1:7701"},
    {"priority", Kind::number},
    {"proxies", Kind::text},
    {"push-contact", Kind::text},
    {"redirect-http", Kind::text},
    {"s3-ca", Kind::text},
    {"s3-credentials-file", Kind::text},
    {"s3-endpoint", Kind::text},
    {"s3-region", Kind::text},
    {"tls", Kind::text},
};

bool accepts_text(const Key& key) { return key.kind == Kind::text || key.kind == Kind::text_or_number; }

const Key* find_key(std::string_view name) {
  const auto* key = std::ranges::find(kKeys, name, &Key::name);
  return key == std::end(kKeys) ? nullptr : key;
}

std::string quoted(std::string_view text) { return "\"" + std::string(text) + "\""; }

std::string format_location(const std::string& path, std::uint32_t line) {
  return line == 0 ? path : path + ", line " + std::to_string(line);
}

std::string read_failure_message(const std::string& path, const base::ReadFailure& failure) {
  switch (failure.kind) {
    case base::ReadFailure::Kind::not_found:
      return "no such file: " + path;
    case base::ReadFailure::Kind::is_folder:
      return path + " is a folder; specify the settings file";
    case base::ReadFailure::Kind::not_regular:
      return path + " is not a regular file";
    default:
      return "cannot read " + path + ": " + failure.error.message();
  }
}

// Reads the file, removes a byte order mark and converts line endings to \n. Fails unless the file is UTF-8.
std::expected<std::string, std::string> read_text(const std::string& path) {
  const auto bytes = base::read_regular_file(path);
  if (!bytes) {
    return std::unexpected(read_failure_message(path, bytes.error()));
  }
  if (bytes->starts_with("\xff\xfe") || bytes->starts_with("\xfe\xff") || bytes->contains('\0')) {
    return std::unexpected(path + " is UTF-16 or not a text file; save it as UTF-8");
  }
  if (!chat::is_utf8(*bytes)) {
    return std::unexpected(path + " is not UTF-8; save it as UTF-8");
  }
  return base::normalize_text(*bytes);
}

// Returns the first `count` lines of `text`, and always at least one.
std::vector<std::string_view> lines_up_to(std::string_view text, std::uint32_t count) {
  std::vector<std::string_view> lines;
  do {
    const std::size_t length = std::min(text.find('\n'), text.size());
    lines.push_back(text.substr(0, length));
    text.remove_prefix(std::min(length + 1, text.size()));
  } while (lines.size() < count);
  return lines;
}

// Returns the text before the line's `=`. A colon or a quote also ends the key, in case the `=` was mistyped.
std::string_view key_of_line(std::string_view line) {
  return base::trimmed(line.substr(0, line.find_first_of("=:\"'")));
}

std::string type_error_message(const Key& key) {
  const std::string name = quoted(key.name);
  switch (key.kind) {
    case Kind::text:
      return name + " must be a string in quotes" +
             (key.example.empty() ? "" : ", such as " + quoted(key.example));
    case Kind::number:
      return name + " must be a number, such as 2";
    case Kind::text_or_number:
      return name + " must be a string in quotes, or a number";
    case Kind::boolean:
      return name + " must be true or false";
  }
  return {};
}

// Explains a syntax error in the last of `lines`. Recognizes mistakes that are common among people who do not
// know TOML, and otherwise returns the parser's own message.
std::string explain_syntax_error(const std::vector<std::string_view>& lines,
                                 std::string_view parser_message) {
  const std::string_view line = lines.back();
  for (const char* quote : {"“", "”", "„", "‘", "’", "«", "»"}) {
    if (line.contains(quote)) {
      return std::string("found the typographic quote ") + quote + "; use plain quotes: \"";
    }
  }
  const Key* key = find_key(key_of_line(line));
  const std::size_t end = line.find_first_of("=:\"'");
  if (end == std::string_view::npos || line[end] != '=') {
    return "expected KEY = VALUE, such as client = \"127.0.0.1:7700\"";
  }
  const std::string_view value = base::trimmed(line.substr(end + 1));
  const bool is_in_quotes = value.starts_with('"') || value.starts_with('\'');
  if (key != nullptr && is_in_quotes != accepts_text(*key)) {
    return type_error_message(*key);
  }
  if (is_in_quotes && value.find(value.front(), 1) == std::string_view::npos) {
    return "the closing quote is missing";
  }
  if (value.starts_with('"') && value.contains('\\')) {
    return "inside quotes, write \\ as \\\\";
  }
  if (key != nullptr && std::ranges::count(lines, key->name, key_of_line) > 1) {
    return quoted(key->name) + " is set more than once";
  }
  return key != nullptr && !accepts_text(*key) ? type_error_message(*key) : std::string(parser_message);
}

std::string unknown_key_message(std::string_view key) {
  if (key == "reset" || key == "restore" || key == "restore-name" || key == "recover-alone" ||
      key == "force" || key == "set-aside" || key == "bootstrap" || key == "config") {
    return quoted(key) + " can only be given on the command line";
  }
  std::vector<std::string_view> names;
  std::string all;
  for (const auto& known : kKeys) {
    names.push_back(known.name);
    all += (all.empty() ? "" : ", ") + std::string(known.name);
  }
  const auto suggestion = base::closest_name(key, names);
  return "unknown key " + quoted(key) +
         (suggestion ? "; did you mean " + quoted(*suggestion) + "?" : "; valid keys are " + all);
}

// Returns the value as it would be written on the command line, or nullopt for a boolean that is false. The
// error says what kind of value the key needs.
std::expected<std::optional<std::string>, std::string> value_as_text(const Key& key,
                                                                     const toml::node& value) {
  if (accepts_text(key) && value.is_string()) {
    if (value.as_string()->get().empty()) {
      return std::unexpected(quoted(key.name) + " is empty");
    }
    return value.as_string()->get();
  }
  // Accept only decimal integers. TOML also allows forms such as 0x10, which are unlikely to be intended
  // here.
  if ((key.kind == Kind::number || key.kind == Kind::text_or_number) && value.is_integer() &&
      value.as_integer()->flags() == toml::value_flags::none) {
    return std::to_string(value.as_integer()->get());
  }
  if (key.kind == Kind::boolean && value.is_boolean()) {
    return value.as_boolean()->get() ? std::optional<std::string>("true") : std::nullopt;
  }
  return std::unexpected(type_error_message(key));
}

}  // namespace

std::expected<Settings, std::string> read_config_file(const std::string& path) {
  const auto text = read_text(path);
  if (!text) {
    return std::unexpected(text.error());
  }
  toml::table table;
  try {
    table = toml::parse(*text);
  } catch (const toml::parse_error& error) {
    const std::uint32_t line = error.source().begin.line;
    return std::unexpected(format_location(path, line) + ": " +
                           explain_syntax_error(lines_up_to(*text, line), error.description()));
  }
  if (table.empty()) {
    return std::unexpected(path + " contains no settings: it is empty or has only comments");
  }
  Settings settings;
  for (const auto& [name, value] : table) {
    const std::string location = format_location(path, value.source().begin.line) + ": ";
    const Key* key = find_key(name.str());
    if (key == nullptr && value.is_table()) {
      return std::unexpected(location + quoted(name.str()) +
                             " is a section, but this file allows only KEY = VALUE lines");
    }
    if (key == nullptr) {
      return std::unexpected(location + unknown_key_message(name.str()));
    }
    auto value_text = value_as_text(*key, value);
    if (!value_text) {
      return std::unexpected(location + value_text.error());
    }
    if (*value_text) {
      settings.emplace(key->name, Setting{**std::move(value_text), location + std::string(key->name)});
    }
  }
  return settings;
}

}  // namespace parley::parleyd
