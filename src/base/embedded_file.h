// EmbeddedFile is a file of a web page that the build embeds in a program. cmake/embed_web_app.mjs generates
// a constant array with one EmbeddedFile for each such file.
#pragma once

#include <string_view>

namespace parley::base {

struct EmbeddedFile {
  std::string_view path;  // For example "/", "/sw.js" or "/assets/page-HASH.js".
  std::string_view content_type;
  std::string_view etag;      // A hash of the content, without quotes.
  std::string_view identity;  // The uncompressed content.
  // The compressed forms. Each is empty if compression does not make the file smaller.
  std::string_view brotli;
  std::string_view gzip;
};

}  // namespace parley::base
