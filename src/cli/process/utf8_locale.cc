#include "cli/process/utf8_locale.h"

#include <langinfo.h>

#include <clocale>
#include <cstdlib>
#include <string_view>

namespace parley::cli {

void use_utf8() {
  std::setlocale(LC_CTYPE, "");
  if (std::string_view(::nl_langinfo(CODESET)) == "UTF-8") {
    return;
  }
  constexpr const char* kUtf8 = "C.UTF-8";  // Debian's C library always includes this locale.
  std::setlocale(LC_CTYPE, kUtf8);
  ::setenv("LC_ALL", kUtf8, 1);  // readline sets the locale again from the environment.
}

}  // namespace parley::cli
