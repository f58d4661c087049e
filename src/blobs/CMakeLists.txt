parley_library(parley_blobs SOURCES finder.cc keeper.cc patrol.cc spreader.cc store.cc catch_up.cc DEPENDS parley_base parley_wal PkgConfig::sodium)
