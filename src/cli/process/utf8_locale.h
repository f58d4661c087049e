// Makes the program treat terminal input and output as UTF-8 in every locale. A minimal server often has only
// the C locale, which supports only ASCII.
#pragma once

namespace parley::cli {

// Sets LC_CTYPE to the environment's locale if that locale uses UTF-8. Otherwise sets LC_CTYPE to C.UTF-8,
// and also sets the environment variable LC_ALL to C.UTF-8, which child processes inherit. The number
// formatting of this process is not affected. Call this function before starting any thread.
void use_utf8();

}  // namespace parley::cli
