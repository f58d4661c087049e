// Reads and edits the settings file of the node on this machine. parleyd validates the settings, so these
// functions treat every value as text. Thread-safe.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace parley::cli {

// The settings file and the data folder of the Debian package.
inline constexpr const char* kPackagedSettingsFile = "/etc/parley/parleyd.toml";
inline constexpr const char* kPackagedDataFolder = "/var/lib/parley";

using SettingValues = std::map<std::string, std::string>;
// The new value of each key. nullopt removes the key.
using SettingChanges = std::map<std::string, std::optional<std::string>>;

// Parses the text of a settings file. The error names the line that is not valid TOML.
[[nodiscard]] std::expected<SettingValues, std::string> parse_node_settings(std::string_view text);

// Returns `text` with the changes applied, and keeps all other lines as they are. A new key is placed below
// its commented-out example, if the file has one. A removed key is commented out. `text` must have passed
// parse_node_settings().
[[nodiscard]] std::string edit_node_settings(std::string_view text, const SettingChanges& changes);

// Returns the value of `key`, or an empty string if the key is not set.
[[nodiscard]] std::string value_of(const SettingValues& settings, const std::string& key);

// Returns the path of the node's settings file: the value of the environment variable PARLEYD_CONFIG if it is
// set, and otherwise the path at which the Debian package installs that file.
[[nodiscard]] std::string default_settings_file();

// Reads the path of the data folder from the file at default_settings_file(). Returns that path if a node has
// run in the folder, and otherwise returns an empty string. Also returns an empty string if PARLEYD_CONFIG is
// not set and the process does not run as root.
[[nodiscard]] std::string find_installed_data_folder();

}  // namespace parley::cli
