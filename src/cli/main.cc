// The entry point of `parley`, the command-line client.
#include "base/net/grpc_dns_resolver.h"
#include "cli/commands/program.h"
#include "cli/process/utf8_locale.h"
#include "tls/openssl_lifetime.h"

int main(int argc, char** argv) {
  parley::cli::use_utf8();
  parley::base::use_system_dns_resolver();
  parley::tls::disable_openssl_exit_cleanup();
  return static_cast<int>(parley::cli::run(argc, argv));
}
