// Determines the media type (MIME type) of an uploaded file. Internal to src/service.
#pragma once

#include <string>
#include <string_view>

namespace parley::service {

// Returns `declared_type` in lower case and without parameters. For example, "Text/Plain; charset=utf-8"
// becomes "text/plain". If the result is not a valid media type, derives the type from the extension of the
// file's `name`.
[[nodiscard]] std::string media_type_of(std::string_view declared_type, std::string_view name);

}  // namespace parley::service
