// Normalizes a code that a person has typed or pasted. Thread-safe.
#pragma once

#include <string>
#include <string_view>

namespace parley::identity {

// Converts full-width characters and Arabic and Persian digits to ASCII, converts letters to lower case, and
// removes spaces, dashes and invisible characters. Returns an empty string if the text is far too long for a
// code, or contains anything else that is not ASCII.
[[nodiscard]] std::string normalize_typed_code(std::string_view typed);

}  // namespace parley::identity
