parley_library(parley_client
  SOURCES admin.cc attempts.cc client.cc connection.cc grpc_error.cc majority_probe.cc request_ids.cc server_list.cc strangers.cc watch.cc write_progress.cc
    unary.cc transfer.cc
  DEPENDS parley_base parley_tls parley_proto_grpc)
