// The fuzz target for the readers of Slack, Mattermost and Parley exports.
#pragma once

#include <string_view>

namespace parley {

// Reads the input three times: as a Mattermost export, as each JSON file of a Slack export, and as each
// JSON Lines file of a Parley export.
void fuzz_export(std::string_view bytes);

}  // namespace parley
