// Finds problems that parsing the settings cannot detect because they depend on this machine, such as an
// expired certificate or a name that resolves to a loopback address. Call these functions on the main thread.
#pragma once

#include <string>
#include <vector>

#include "parleyd/options.h"

namespace parley::parleyd {

// Returns true if `host` resolves only to loopback addresses. If the lookup fails or takes longer than a
// second, the result is false.
[[nodiscard]] bool resolves_to_loopback(const std::string& host);

// Returns a warning for each likely mistake in the settings. None of these mistakes keeps the node from
// running.
[[nodiscard]] std::vector<std::string> collect_warnings(const Options& options);

// Implements `parleyd check-config`, and returns its exit code. If root runs it, the process may give up
// root's rights and switch to the user who owns the data folder, to check that this user can read the node's
// files.
[[nodiscard]] int check_config(const Options& options);

}  // namespace parley::parleyd
