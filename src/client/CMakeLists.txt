parley_library(parley_client
  SOURCES
    admin_client.cc
    client.cc
    connection.cc
    failover_state.cc
    file_transfer.cc
    foreign_servers.cc
    grpc_error.cc
    majority_probe.cc
    request_id_field.cc
    request_id_generator.cc
    server_picker.cc
    transfer_window.cc
    unary_call.cc
    watch.cc
    write_outcome_tracker.cc
  DEPENDS parley_base parley_tls parley_proto_grpc)
