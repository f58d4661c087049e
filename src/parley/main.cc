// The entry point of `parley`, the command-line client.
#include "base/system_names.h"
#include "parley/app.h"
#include "parley/utf8_locale.h"
#include "tls/lifetime.h"

int main(int argc, char** argv) {
  parley::cli::use_utf8();
  parley::base::use_system_names();
  parley::tls::keep_library_at_exit();
  return static_cast<int>(parley::cli::run(argc, argv));
}
