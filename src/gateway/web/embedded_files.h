// The web app's files, which the build embeds in the program as constants.
#pragma once

#include <span>
#include <string_view>

namespace parley::gateway {

struct EmbeddedFile {
  std::string_view path;  // For example "/", "/sw.js" or "/assets/page-HASH.js".
  std::string_view content_type;
  std::string_view etag;      // A hash of the content, without quotes.
  std::string_view identity;  // The uncompressed content.
  // The compressed forms. Each is empty if compression does not make the file smaller.
  std::string_view brotli;
  std::string_view gzip;
};

// cmake/embed_web_app.mjs generates the definition from Vite's output folder.
[[nodiscard]] std::span<const EmbeddedFile> embedded_web_app_files();

}  // namespace parley::gateway
