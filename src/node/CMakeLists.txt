parley_library(parley_node
  SOURCES
    apply_thread.cc marker_writer.cc peer_dispatcher.cc replica.cc replica_applier_ports.cc
    replica_components.cc replica_core_ports.cc replica_direct_channel.cc replica_watch_ports.cc request_intake.cc
    api/readiness.cc api/status_board.cc
    apply/applier.cc apply/apply_entry.cc apply/reader_pool.cc apply/searcher.cc apply/state_comparison.cc
    apply/state_verdict.cc apply/copy_pace.cc apply/live_state_file.cc
    core/address_announcer.cc core/apply_batcher.cc core/bootstrap_driver.cc core/core_inbox.cc
    core/core_loop.cc core/core_thread.cc core/heartbeat_reports.cc core/leader_history.cc
    core/maintenance_proposer.cc core/peer_directory.cc core/removal_tracker.cc core/status_reporter.cc
    core/write_batcher.cc
    files/blob_membership.cc files/blob_placement.cc files/blob_readiness.cc files/blob_thread.cc
    files/file_storage_record.cc
    log/cluster_clock.cc log/raft_log.cc log/timestamped_entry.cc
    membership/address_book.cc membership/bootstrapper.cc membership/duplicate_process_guard.cc
    membership/membership_manager.cc membership/peer_admission.cc membership/rollback_detector.cc
    peer/peer_codec.cc peer/peer_message_size.cc
    recovery/backup_copier.cc recovery/backup_maker.cc recovery/copied_state.cc recovery/new_cluster.cc
    recovery/recover_alone.cc recovery/restore_backup.cc
    requests/call_forwarding.cc requests/direct_requests.cc requests/forwarded_call_server.cc requests/group_commit.cc
    requests/read_barrier.cc requests/write_forwarding.cc
    snapshot/download_window.cc snapshot/log_compactor.cc snapshot/snapshot_installer.cc snapshot/snapshot_manager.cc
    snapshot/piece_request_queue.cc snapshot/snapshot_receiver.cc snapshot/snapshot_sender.cc snapshot/snapshot_thread.cc
    storage/data_folder.cc storage/data_folder_checks.cc storage/disk_quota.cc storage/disk_writer.cc
    storage/free_space_monitor.cc storage/log_fetcher.cc storage/log_write_queue.cc storage/snapshot_files.cc
    watch/event_ring.cc watch/replay_plan.cc watch/watch_hub.cc watch/watch_replay.cc
  DEPENDS parley_base parley_raft parley_wal parley_chat parley_backup parley_blobs fmt::fmt)
target_link_libraries(parley_node PRIVATE parley_proto spdlog::spdlog PkgConfig::sodium)
