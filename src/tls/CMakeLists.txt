parley_library(parley_tls
  SOURCES authority.cc codes.cc context.cc folder.cc keyring.cc lifetime.cc line.cc openssl.cc stream.cc look.cc verify.cc
  DEPENDS parley_base OpenSSL::SSL)
