parley_library(node_test_cluster
  SOURCES
    support/failing_vfs.cc
    support/in_memory_transport.cc
    support/stalling_disk.cc
    support/test_cluster.cc
    support/write_load.cc
  DEPENDS parley_node GTest::gtest SQLite3::SQLite3)
target_include_directories(node_test_cluster PUBLIC ${PROJECT_SOURCE_DIR})

parley_test(node_unit_test
  SOURCES
    apply/applier_test.cc
    apply/reader_pool_test.cc
    apply/search_purge_schedule_test.cc
    apply/search_queue_test.cc
    apply/state_verdict_test.cc
    core/core_inbox_test.cc
    core/core_loop_test.cc
    core/maintenance_throttle_test.cc
    log/cluster_clock_test.cc
    log/raft_log_test.cc
    membership/bootstrap_and_admission_test.cc
    membership/duplicate_process_guard_test.cc
    membership/join_address_test.cc
    membership/removed_member_test.cc
    membership/rollback_detector_test.cc
    membership/waiting_operation_test.cc
    peer/peer_codec_test.cc
    peer/peer_formats_test.cc
    requests/call_forwarding_test.cc
    requests/forwarded_call_server_test.cc
    requests/group_commit_test.cc
    requests/read_barrier_test.cc
    requests/write_forwarding_test.cc
    snapshot/download_window_test.cc
    snapshot/log_compactor_test.cc
    snapshot/snapshot_files_test.cc
    snapshot/snapshot_installer_test.cc
    snapshot/snapshot_lossy_transfer_test.cc
    snapshot/snapshot_sender_receiver_test.cc
    storage/blob_placement_test.cc
    storage/data_folder_checks_test.cc
    storage/disk_quota_test.cc
    storage/log_write_queue_test.cc
    storage/marker_files_test.cc
    storage/quarantine_test.cc
  DEPENDS node_test_cluster parley_sim_disk SQLiteCpp)

# The tests that run whole nodes spend much of their time waiting. They are divided into three programs of similar
# duration, which CTest runs side by side.
parley_test(node_cluster_test
  SOURCES
    cluster/basic_cluster_test.cc
    cluster/files_search_backup_test.cc
    cluster/full_queues_test.cc
    cluster/replica_test.cc
    membership/membership_change_test.cc
    watch/heartbeat_schedule_test.cc
    watch/watch_resume_test.cc
    watch/watch_test.cc
  DEPENDS node_test_cluster chat_test_harness TIMEOUT 240)
parley_test(node_recovery_test
  SOURCES
    apply/state_comparison_test.cc
    cluster/broken_state_test.cc
    snapshot/snapshot_install_test.cc
    storage/full_disk_test.cc
    storage/mismatched_state_test.cc
  DEPENDS node_test_cluster SQLiteCpp TIMEOUT 240)
parley_test(node_failover_test SOURCES cluster/failover_test.cc DEPENDS node_test_cluster TIMEOUT 240)
