# peer_load puts the same load on Parley, etcd or RabbitMQ, to compare them. peers.py runs it.
set(generated_dir ${CMAKE_CURRENT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated_dir})
set(generated ${generated_dir}/etcd.pb.cc ${generated_dir}/etcd.pb.h)
add_custom_command(
  OUTPUT ${generated}
  COMMAND protobuf::protoc --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${generated_dir} etcd.proto
  DEPENDS etcd.proto COMMENT "protoc etcd.proto" VERBATIM)
add_library(peers_etcd_proto STATIC ${generated})
target_include_directories(peers_etcd_proto SYSTEM PUBLIC ${generated_dir})
target_link_libraries(peers_etcd_proto PUBLIC protobuf::libprotobuf)
target_compile_options(peers_etcd_proto PRIVATE -w)
set_target_properties(peers_etcd_proto PROPERTIES UNITY_BUILD OFF)
# clang-tidy needs the generated headers, so add them to parley_generated_headers, which the linter builds first.
add_custom_target(peers_generated_headers DEPENDS ${generated})
add_dependencies(parley_generated_headers peers_generated_headers)

parley_program(peer_load
  SOURCES
    closed_loop.cc
    etcd_target.cc
    grpc_connection.cc
    lean_grpc_target.cc
    main.cc
    parley_target.cc
    rabbitmq_target.cc
    stock_grpc_target.cc
    workload.cc
  DEPENDS bench_http2_client peers_etcd_proto parley_base parley_proto_grpc parley_args fmt::fmt)
target_include_directories(peer_load PRIVATE ${PROJECT_SOURCE_DIR}/bench)
pkg_check_modules(rabbitmq QUIET IMPORTED_TARGET librabbitmq)
if(rabbitmq_FOUND)
  target_link_libraries(peer_load PRIVATE PkgConfig::rabbitmq)
  target_compile_definitions(peer_load PRIVATE PARLEY_HAS_RABBITMQ)
endif()
