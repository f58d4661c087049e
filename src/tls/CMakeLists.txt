parley_library(parley_tls
  SOURCES
    acme_certificates.cc base64url.cc ecdh.cc p256_keys.cc symmetric_crypto.cc
    blocking_connection.cc ca_set.cc certificate_authority.cc certificate_files.cc context.cc join_token.cc
    certificate_manager.cc openssl.cc openssl_lifetime.cc stream.cc verify_chain.cc
  DEPENDS parley_base OpenSSL::SSL)
target_link_libraries(parley_tls PRIVATE parley_base64 PkgConfig::sodium)
