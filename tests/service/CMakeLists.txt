parley_library(parley_test_service SOURCES api.cc local_node.cc DEPENDS parley_service GTest::gtest)
target_include_directories(parley_test_service PUBLIC ${PROJECT_SOURCE_DIR})
parley_test(service_test
  SOURCES
    accounts_test.cc
    activity_and_threads_test.cc
    admin_operations_test.cc
    barrier_reads_test.cc
    batch_send_test.cc
    bots_test.cc
    call_forwarding_test.cc
    event_views_and_read_throttle_test.cc
    hooks_test.cc
    mention_resolver_test.cc
    mentions_test.cc
    messages_test.cc
    overload_test.cc
    password_pool_test.cc
    plain_text_test.cc
    push_test.cc
    random_input_test.cc
    request_validation_test.cc
    retry_test.cc
    session_renewer_test.cc
    typing_test.cc
    uploads_test.cc
    watch_test.cc
  DEPENDS parley_test_service parley_test_mutator SQLiteCpp SQLite3::SQLite3 PkgConfig::sodium)
parley_test(service_cluster_test
  SOURCES cluster_test.cc
  DEPENDS parley_test_service node_test_cluster SQLiteCpp SQLite3::SQLite3)
