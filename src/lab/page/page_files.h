// The files of the lab's page, which the build embeds in the program as constants.
#pragma once

#include <span>

#include "base/embedded_file.h"

namespace parley::lab {

// cmake/embed_web_app.mjs generates the definition from Vite's output folder.
[[nodiscard]] std::span<const base::EmbeddedFile> embedded_page_files();

}  // namespace parley::lab
