parley_library(parley_blobs SOURCES fetcher.cc blob_service.cc scrubber.cc upload_quorum_replicator.cc store.cc catch_up.cc
  blob_files.cc journal.cc write_queue.cc DEPENDS parley_base parley_wal PkgConfig::sodium)
