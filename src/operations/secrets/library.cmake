parley_library(parley_operations_secrets
  SOURCES secrets/secret_records.cc
  DEPENDS parley_operations_cluster parley_tls PkgConfig::sodium)
