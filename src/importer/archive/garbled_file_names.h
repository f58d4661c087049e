// Slack's zip files do not mark their names as UTF-8. Many tools therefore decode the names with a DOS code
// page, and unpack the folder "küche" as "k├╝che". This file predicts such garbled names. Thread-safe.
#pragma once

#include <string>
#include <vector>

namespace parley::importer {

// Returns `name`, followed by its garbled form in each common code page if it has non-ASCII characters.
[[nodiscard]] std::vector<std::string> possible_unpacked_names(const std::string& name);

}  // namespace parley::importer
