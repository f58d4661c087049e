// Creates temporary files that have no name, so that the system frees their space even if the process is
// killed. Thread-safe.
#pragma once

#include <expected>
#include <string>
#include <system_error>

#include "base/os/file_descriptor.h"

namespace parley::base {

// Creates an empty file on the file system of `folder`, and opens it for reading and writing. The file exists
// until its descriptor is closed.
[[nodiscard]] std::expected<FileDescriptor, std::error_code> create_unnamed_file(const std::string& folder);

}  // namespace parley::base
