// Looks up single settings, and parses the kinds of value that several settings have.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "base/net/address.h"
#include "base/net/ip_network.h"
#include "parleyd/command_line.h"

namespace parley::parleyd {

template <class T>
using Parsed = std::expected<T, std::string>;  // The error is a message for the operator.

// Returns the setting `key`. If it is not set, the result holds its default, or empty text if it has no
// default.
[[nodiscard]] Setting find_setting(const Settings& settings, std::string_view key);

// Returns an error message that begins with the setting's source, such as a flag or the settings file.
[[nodiscard]] std::unexpected<std::string> setting_error(const Setting& setting, const std::string& reason);

// Returns the address in the setting `key`, or `fallback` if it is not set and has no default. Like other
// programs, parleyd accepts *:8080 and :8080 for all addresses of the machine.
[[nodiscard]] Parsed<base::Address> address_of(const Settings& settings, std::string_view key,
                                               const base::Address& fallback);

// Parses a list of IP addresses and networks, separated by commas.
[[nodiscard]] Parsed<std::vector<base::IpNetwork>> networks_of(const Settings& settings,
                                                               std::string_view key);

// Returns the path in the setting `key`, or empty text if it is not set and has no default.
[[nodiscard]] Parsed<std::string> path_of(const Settings& settings, std::string_view key);

}  // namespace parley::parleyd
