parley_library(parley_backup SOURCES backup_file.cc backup_format.cc DEPENDS parley_base PkgConfig::zstd PkgConfig::sodium fmt::fmt)
