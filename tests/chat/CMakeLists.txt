add_library(chat_test_harness STATIC chat_harness.cc fault_vfs.cc random_workload.cc)
target_link_libraries(chat_test_harness PUBLIC parley_chat parley_options GTest::gtest GTest::gmock)
target_include_directories(chat_test_harness PUBLIC ${PROJECT_SOURCE_DIR})

parley_test(chat_test
  SOURCES
    access_control_and_login_limit_test.cc
    accounts_and_sessions_test.cc
    activity_test.cc
    command_schema_test.cc
    direct_messages_model_test.cc
    direct_messages_test.cc
    durability_test.cc
    events_test.cc
    file_deletion_test.cc
    files_test.cc
    format_six_activity_test.cc
    item_budget_test.cc
    membership_test.cc
    retry_test.cc
    session_model_test.cc
    sql_cost_test.cc
    sweep_test.cc
    threads_test.cc
    validation_test.cc
    commands/command_codec_test.cc
    delivery/scan_test.cc
    erasure/erasure_test.cc
    integrations/bots_test.cc
    integrations/hooks_test.cc
    integrations/push_subscriptions_test.cc
    integrations/random_integrations_test.cc
    integrations/rate_limits_test.cc
    logins/second_factors_test.cc
    logins/sso_test.cc
    rooms/default_rooms_and_invitations_test.cc
    rooms/groups_test.cc
    rooms/room_queries_test.cc
    rooms/room_unread_counter_test.cc
    rooms/rooms_model_test.cc
    rooms/rooms_test.cc
  DEPENDS chat_test_harness rapidcheck TIMEOUT 180)
# Random tests whose runs are selected by PARLEY_SEED and PARLEY_RUNS.
parley_test(chat_seeded_test
  SOURCES
    activity_model.cc
    activity_model_test.cc
    delivery/scan_model_test.cc
    erasure/random_erasure_test.cc
    query/reader_cache_test.cc
    sqlite/random_disk_faults_test.cc
  DEPENDS chat_test_harness fmt::fmt TIMEOUT 180)
parley_test(chat_state_test
  SOURCES
    checksum_vfs_test.cc
    cluster_records_test.cc
    insert_buffer_test.cc
    state_copy_test.cc
    state_hash_test.cc
    state_inspection_test.cc
    commands/plain_import_codec_test.cc
    commands/plain_send_codec_test.cc
    imports/import_commands_test.cc
    replay/replay_test.cc
    search/search_index_test.cc
    search/search_words_test.cc
    sqlite/state_purge_test.cc
    sqlite/wal_size_test.cc
    sqlite/wal_write_buffer_test.cc
  DEPENDS chat_test_harness)

# `./dev soak replay` builds this program against earlier releases. Its target here exists so that clang-tidy can check
# the file.
add_executable(replay_log EXCLUDE_FROM_ALL replay/replay_log.cc)
target_link_libraries(replay_log PRIVATE chat_test_harness)
