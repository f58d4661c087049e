parley_library(node_test_cluster SOURCES cluster.cc failing_vfs.cc load.cc stalling_disk.cc
  DEPENDS parley_node GTest::gtest SQLite::SQLite3)
target_include_directories(node_test_cluster PUBLIC ${PROJECT_SOURCE_DIR})

parley_test(node_peer_codec_test SOURCES peer_codec_test.cc DEPENDS parley_node)
parley_test(node_parts_test
  SOURCES call_router_test.cc call_server_test.cc cluster_clock_test.cc core_inbox_test.cc core_loop_test.cc folder_refusals_test.cc founding_test.cc
    house_pace_test.cc join_test.cc log_jobs_test.cc log_keeper_test.cc processes_test.cc raft_log_test.cc read_router_test.cc space_test.cc snapshot_parts_test.cc snapshot_taker_test.cc state_verdict_test.cc write_router_test.cc batch_pace_test.cc
    purge_schedule_test.cc
  DEPENDS parley_node parley_sim_disk)
parley_test(node_applier_test SOURCES applier_test.cc reader_pool_test.cc DEPENDS node_test_cluster SQLiteCpp)
parley_test(node_snapshot_test SOURCES snapshot_test.cc DEPENDS node_test_cluster)
parley_test(node_state_comparison_test SOURCES state_comparison_test.cc DEPENDS node_test_cluster SQLiteCpp)
parley_test(node_membership_test SOURCES membership_test.cc DEPENDS node_test_cluster)
parley_test(node_cluster_test SOURCES cluster_test.cc DEPENDS node_test_cluster)
parley_test(node_files_test SOURCES files_test.cc DEPENDS node_test_cluster)
parley_test(node_full_disk_test SOURCES full_disk_test.cc DEPENDS node_test_cluster)
parley_test(node_broken_state_test SOURCES broken_state_test.cc DEPENDS node_test_cluster)
parley_test(node_full_queues_test SOURCES full_queues_test.cc DEPENDS node_test_cluster)
parley_test(node_replica_test SOURCES replica_test.cc DEPENDS node_test_cluster)
parley_test(node_wrong_state_test SOURCES wrong_state_test.cc DEPENDS node_test_cluster)
parley_test(node_watch_test SOURCES watch_test.cc DEPENDS node_test_cluster)
parley_test(node_watch_resume_test SOURCES watch_resume_test.cc DEPENDS node_test_cluster chat_world)
parley_test(node_failover_test SOURCES failover_test.cc DEPENDS node_test_cluster TIMEOUT 240)
