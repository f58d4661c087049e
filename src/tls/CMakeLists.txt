parley_library(parley_tls
  SOURCES
    acme_certificates.cc
    base64url.cc
    blocking_connection.cc
    ca_set.cc
    certificate_authority.cc
    certificate_files.cc
    certificate_manager.cc
    context.cc
    ecdh.cc
    join_token.cc
    openssl.cc
    openssl_lifetime.cc
    p256_keys.cc
    stream.cc
    symmetric_crypto.cc
    verify_chain.cc
  DEPENDS parley_base OpenSSL::SSL)
target_link_libraries(parley_tls PRIVATE parley_base64 PkgConfig::sodium)
