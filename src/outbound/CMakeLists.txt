parley_library(parley_outbound
  SOURCES request.cc
  DEPENDS parley_base PkgConfig::curl fmt::fmt)
