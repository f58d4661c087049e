add_library(parley_http_connection STATIC http_connection.cc)
target_include_directories(parley_http_connection PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(parley_http_connection PUBLIC parley_options)

parley_test(gateway_test
  SOURCES
    connect_streams_test.cc
    connect_unary_test.cc
    file_downloads_test.cc
    gzip_test.cc
    http1_limits_test.cc
    idle_stream_reset_filter_test.cc
    incoming_hooks_test.cc
    origin_policy_test.cc
    reverse_proxy_test.cc
    scheduling_test.cc
    unread_responses_test.cc
    web_app_server_test.cc
  DEPENDS parley_gateway parley_test_service parley_http_connection ZLIB::ZLIB)
parley_test(gateway_grpc_test
  SOURCES admin_socket_test.cc grpc_test.cc readiness_test.cc
  DEPENDS parley_client parley_gateway parley_proto_grpc parley_test_service)
parley_test(gateway_peer_test
  SOURCES core_on_event_loop_test.cc legacy_grpc_peer_test.cc peer_ca_rotation_test.cc peer_transport_test.cc
  DEPENDS parley_gateway gRPC::grpc++)
parley_test(gateway_frame_buffer_test SOURCES shared_frame_buffer_test.cc DEPENDS parley_gateway PkgConfig::nghttp2)
# UBSan opens a pipe to check an object's dynamic type, and reports a false error if no file descriptor is
# free. So the test that exhausts the descriptors runs only in builds without sanitizers.
if(NOT PARLEY_SANITIZER STREQUAL "")
  set_property(TEST gateway_test APPEND PROPERTY ENVIRONMENT "GTEST_FILTER=-Limits.RecoversAfterFileDescriptorsRunOut")
endif()
