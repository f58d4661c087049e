parley_library(parley_outbound
  SOURCES address_rules.cc client.cc curl_session.cc destination.cc name_lookup.cc request.cc retry_after.cc
  DEPENDS parley_base PkgConfig::curl PkgConfig::idn2 fmt::fmt)
