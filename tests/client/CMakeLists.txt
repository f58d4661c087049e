add_library(parley_scripted_server STATIC scripted_server.cc)
target_include_directories(parley_scripted_server PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(parley_scripted_server PUBLIC parley_options parley_base parley_proto_grpc)

parley_test(client_test
  SOURCES
    admin_client_test.cc
    client_test.cc
    connection_test.cc
    failover_state_test.cc
    file_transfer_test.cc
    foreign_servers_test.cc
    majority_probe_test.cc
    request_id_generator_test.cc
    server_picker_test.cc
    transfer_window_test.cc
    watch_test.cc
    write_outcome_tracker_test.cc
  DEPENDS parley_client parley_scripted_server)
