parley_library(parley_operations_file_store
  SOURCES
    file_store/chunk_cache.cc
    file_store/chunk_store.cc
    file_store/chunk_transfers.cc
    file_store/claim.cc
    file_store/file_mover.cc
    file_store/file_store_findings.cc
    file_store/fork_guard.cc
    file_store/garbage_collector.cc
    file_store/member_report.cc
    file_store/node_file_cluster.cc
    file_store/store_check.cc
    file_store/store_connection.cc
    file_store/store_monitor.cc
  DEPENDS parley_operations_cluster parley_backup_repository spdlog::spdlog)
