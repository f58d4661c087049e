// Lists and reads an export that has been unpacked.
#pragma once

#include <filesystem>

#include "importer/archive/archive.h"

namespace parley::importer {

// Adds one file to the archive, under the path `name`.
[[nodiscard]] Status add_file(Archive& archive, const std::filesystem::path& file, const std::string& name);

// Adds a file, or all files below a folder, under the path `name`. Fails at a symbolic link, because an
// export could use one to attach any file of this machine to a message.
[[nodiscard]] Status add_file_or_folder(Archive& archive, const std::filesystem::path& path,
                                        const std::string& name);

// Calls add_file_or_folder() for everything in `folder`, with `prefix` before each name.
[[nodiscard]] Status add_folder(Archive& archive, const std::filesystem::path& folder,
                                const std::string& prefix);

}  // namespace parley::importer
