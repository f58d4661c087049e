parley_library(parley_node
  SOURCES
    apply_thread.cc replica.cc request_intake.cc
    api/readiness.cc api/status_board.cc
    apply/applier.cc apply/apply_entry.cc apply/reader_pool.cc apply/searcher.cc apply/state_comparison.cc
    apply/state_verdict.cc
    core/core_inbox.cc core/core_loop.cc core/core_loop_status.cc core/core_thread.cc core/leader_history.cc
    files/blob_membership.cc files/blob_readiness.cc files/blob_thread.cc
    log/cluster_clock.cc log/raft_log.cc log/timestamped_entry.cc
    membership/address_book.cc membership/bootstrapper.cc membership/duplicate_process_guard.cc
    membership/membership_manager.cc membership/peer_admission.cc membership/rollback_detector.cc
    peer/peer_codec.cc
    recovery/backup_maker.cc recovery/new_cluster.cc recovery/recover_alone.cc recovery/restore_backup.cc
    requests/call_forwarding.cc requests/forwarded_call_server.cc requests/group_commit.cc
    requests/read_barrier.cc requests/write_forwarding.cc
    snapshot/log_compactor.cc snapshot/snapshot_manager.cc snapshot/snapshot_receiver.cc
    snapshot/snapshot_sender.cc snapshot/snapshot_thread.cc
    storage/data_folder.cc storage/data_folder_checks.cc storage/disk_quota.cc storage/disk_writer.cc
    storage/free_space_monitor.cc storage/log_fetcher.cc storage/log_write_queue.cc storage/snapshot_files.cc
    watch/event_ring.cc watch/replay_plan.cc watch/watch_hub.cc watch/watch_replay.cc
  DEPENDS parley_base parley_raft parley_wal parley_chat parley_backup parley_blobs fmt::fmt)
target_link_libraries(parley_node PRIVATE parley_proto spdlog::spdlog PkgConfig::sodium)
