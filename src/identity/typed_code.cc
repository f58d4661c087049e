#include "identity/typed_code.h"

#include <utf8proc.h>

namespace parley::identity {
namespace {

constexpr std::size_t kMaxTypedBytes = 256;

bool is_separator(utf8proc_int32_t character) {
  const auto category = utf8proc_category(character);
  // Japanese keyboards produce U+2212 or U+30FC for the dash key.
  return category == UTF8PROC_CATEGORY_ZS || category == UTF8PROC_CATEGORY_PD ||
         category == UTF8PROC_CATEGORY_CF || (character >= '\t' && character <= '\r') ||
         character == 0x2212 || character == 0x30fc;
}

// Maps full-width forms, and the digits of Arabic and Persian keyboards, to ASCII.
utf8proc_int32_t to_ascii_form(utf8proc_int32_t character) {
  for (const utf8proc_int32_t zero : {0x0660, 0x06f0}) {
    if (character >= zero && character <= zero + 9) {
      return character - zero + '0';
    }
  }
  return character >= 0xff01 && character <= 0xff5e ? character - 0xff01 + '!' : character;
}

}  // namespace

std::string normalize_typed_code(std::string_view typed) {
  if (typed.size() > kMaxTypedBytes) {
    return {};
  }
  std::string code;
  while (!typed.empty()) {
    utf8proc_int32_t character = 0;
    const auto size_bytes = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(typed.data()),
                                             std::ssize(typed), &character);
    if (size_bytes <= 0) {
      return {};
    }
    typed.remove_prefix(static_cast<std::size_t>(size_bytes));
    if (is_separator(character)) {
      continue;
    }
    character = utf8proc_tolower(to_ascii_form(character));
    if (character >= 0x80) {
      return {};
    }
    code += static_cast<char>(character);
  }
  return code;
}

}  // namespace parley::identity
