// Makes the program treat terminal input and output as UTF-8 in every locale. A minimal server often has only
// the C locale, which supports only ASCII.
#pragma once

namespace parley::cli {

// Sets LC_CTYPE to the environment's locale if that uses UTF-8, and otherwise to C.UTF-8. Number formatting
// is not affected. Call before starting any thread.
void use_utf8();

}  // namespace parley::cli
