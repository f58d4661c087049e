// The fuzz target for the readers of Slack, Mattermost and Parley exports.
#pragma once

#include <string_view>

namespace parley {

// Builds three exports from `bytes`, and reads each of them:
// - a Mattermost export whose JSON Lines file contains `bytes`;
// - a Slack export in which every JSON file contains `bytes`;
// - a Parley export in which every JSON Lines file contains `bytes`.
void fuzz_export(std::string_view bytes);

}  // namespace parley
