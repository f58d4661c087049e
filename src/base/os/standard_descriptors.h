// Protects a program that was started with stdin, stdout or stderr closed.
#pragma once

namespace parley::base {

// Opens /dev/null in place of each closed standard stream. Otherwise the next file or connection would get
// that descriptor number and receive the program's output. /dev/null is opened in the opposite direction
// (stdin for writing, the others for reading), so using the stream still fails as if it were closed.
//
// Call this at the start of main(), before any file or connection is opened.
void reserve_standard_descriptors();

}  // namespace parley::base
