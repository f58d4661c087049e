parley_library(parley_outbound
  SOURCES
    address_cache.cc
    address_rules.cc
    client.cc
    concurrent_client.cc
    curl_session.cc
    destination.cc
    name_lookup.cc
    request.cc
    request_checks.cc
    retry_after.cc
    transfer.cc
  DEPENDS parley_base PkgConfig::curl PkgConfig::idn2 fmt::fmt)
