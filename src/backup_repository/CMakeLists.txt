parley_library(parley_backup_repository
  SOURCES
    backup_reader.cc backup_writer.cc parallel.cc pruner.cc references.cc repository.cc repository_lock.cc
    retention.cc settings.cc verifier.cc
    format/manifest.cc format/object_codec.cc format/object_id.cc
    store/folder_store.cc store/s3_address.cc store/s3_credentials.cc store/s3_responses.cc store/s3_store.cc
  DEPENDS parley_base parley_backup parley_outbound PkgConfig::pugixml PkgConfig::sodium PkgConfig::zstd fmt::fmt)
