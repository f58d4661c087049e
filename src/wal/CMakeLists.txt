parley_library(parley_wal
  SOURCES
    direct_writer.cc
    durable_folder.cc
    errors.cc
    log.cc
    log_index.cc
    posix_file_system.cc
    record_format.cc
    segment_allocator.cc
    torn_tail_recovery.cc
  DEPENDS parley_raft parley_base fmt::fmt)
