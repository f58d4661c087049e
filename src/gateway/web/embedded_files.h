// The web app's files, which the build embeds in the program as constants.
#pragma once

#include <span>

#include "base/embedded_file.h"

namespace parley::gateway {

using base::EmbeddedFile;

// cmake/embed_web_app.mjs generates the definition from Vite's output folder.
[[nodiscard]] std::span<const EmbeddedFile> embedded_web_app_files();

}  // namespace parley::gateway
