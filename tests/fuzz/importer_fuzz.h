// The fuzz target for the readers of Slack and Mattermost exports.
#pragma once

#include <string_view>

namespace parley {

// Reads the input as a Mattermost export, and as every file of a Slack export.
void fuzz_export(std::string_view bytes);

}  // namespace parley
