// Saves the files that the sub-commands produce, such as traces and diagrams.
#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace parley::lab {

// Replaces the file atomically. The error is a message for the user.
[[nodiscard]] std::expected<void, std::string> write_output_file(const std::string& path,
                                                                 std::string_view contents);

}  // namespace parley::lab
