// Reads the command line and merges it with the configuration file. The result holds each setting's unparsed
// text and where it was written. parleyd/options.h validates the values.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace parley::parleyd {

struct Setting {
  std::string text;
  std::string location;  // For error messages, such as "--client" or "parleyd.toml, line 3: client".
};

// The settings by name. A setting has the same name in the configuration file as on the command line, apart
// from the flag's leading "--". A boolean setting is present only if it is true.
using Settings = std::map<std::string, Setting, std::less<>>;

// A request to print `text` and exit instead of running the node.
struct EarlyExit {
  int exit_code = 0;  // 0 for --help and --version, 2 for a usage error.
  std::string text;
};

[[nodiscard]] std::unexpected<EarlyExit> usage_error(std::string_view text);

// Reads the flags and the configuration file that they name. Flags override the file. `arguments` excludes
// the program's name.
[[nodiscard]] std::expected<Settings, EarlyExit> read_settings(const std::vector<std::string>& arguments);

}  // namespace parley::parleyd
