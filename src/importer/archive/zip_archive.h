// Lists and reads a zip file, with libzip.
#pragma once

#include <string>

#include "importer/archive/archive.h"

namespace parley::importer {

// The zip file stays open as long as the archive or any of its readers exists.
[[nodiscard]] Result<Archive> open_zip(const std::string& path);

}  // namespace parley::importer
