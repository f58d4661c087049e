parley_test(outbound_test
  SOURCES address_rules_test.cc client_test.cc retry_after_test.cc
  DEPENDS parley_outbound parley_tls)
