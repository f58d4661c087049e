parley_library(parley_backup
  SOURCES backup_format.cc interruptible_unpack.cc
  DEPENDS parley_base PkgConfig::zstd PkgConfig::sodium fmt::fmt)
