parley_library(parley_identity
  SOURCES
    cbor_map.cc
    cose_key.cc
    discovery.cc
    id_token_claims.cc
    id_token_signature.cc
    json_fields.cc
    oidc_client.cc
    passkeys.cc
    provider_cache.cc
    provider_http.cc
    recovery_codes.cc
    token_request.cc
    totp.cc
    typed_code.cc
  DEPENDS parley_base parley_tls parley_outbound)
target_link_libraries(parley_identity PRIVATE
  parley_base64 fmt::fmt nlohmann_json::nlohmann_json PkgConfig::cbor PkgConfig::oath PkgConfig::utf8proc ${cjose_library})
