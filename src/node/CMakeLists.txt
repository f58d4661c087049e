parley_library(parley_node
  SOURCES address_book.cc admission.cc applier.cc apply_thread.cc call_router.cc call_server.cc cluster_clock.cc core_inbox.cc core_loop.cc core_loop_status.cc core_thread.cc disk_writer.cc entry_run.cc event_ring.cc folder_refusals.cc founding.cc log_jobs.cc log_keeper.cc lone_survivor.cc member_keeper.cc memory_keeper.cc snapshot_files.cc snapshot_giver.cc
          snapshot_taker.cc snapshot_thread.cc state_comparison.cc state_keeper.cc state_verdict.cc
          in_memory_transport.cc intake.cc leadership_log.cc log_fetcher.cc node_folder.cc peer_codec.cc processes.cc raft_log.cc
          read_router.cc reader_pool.cc replay_plan.cc replica.cc space_keeper.cc space_watch.cc stamped_entry.cc status_board.cc watch_hub.cc watch_replay.cc
          write_router.cc batch_pace.cc backup_maker.cc own_cluster.cc restore.cc searcher.cc blob_thread.cc
          blob_membership.cc blob_readiness.cc readiness.cc
  DEPENDS parley_base parley_raft parley_wal parley_chat parley_backup parley_blobs fmt::fmt)
target_link_libraries(parley_node PRIVATE parley_proto spdlog::spdlog PkgConfig::sodium)
