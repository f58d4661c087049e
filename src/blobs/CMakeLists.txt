parley_library(parley_blobs SOURCES fetcher.cc blob_service.cc scrubber.cc upload_quorum_replicator.cc store.cc catch_up.cc DEPENDS parley_base parley_wal PkgConfig::sodium)
