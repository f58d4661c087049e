parley_test(identity_test
  SOURCES codes_test.cc oidc_client_test.cc passkeys_test.cc test_support.cc
  DEPENDS parley_identity nlohmann_json::nlohmann_json fmt::fmt)
