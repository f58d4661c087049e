// The fuzz targets for the text that the command-line programs read and print.
#pragma once

#include <string_view>

namespace parley {

// Parses the input as a join line, as a join token, and as the settings that the inviting machine shares.
void fuzz_join(std::string_view bytes);

// The first line of the input is a new value for the setting `data`. The rest is the settings file to edit.
void fuzz_settings_editor(std::string_view bytes);

// Parses the input as the address of a chat, and as the lab's list of servers.
void fuzz_addresses(std::string_view bytes);

// Escapes the input for a terminal, both as the body of a message and as a JSON string.
void fuzz_terminal_text(std::string_view bytes);

}  // namespace parley
