# npm builds the web app in web/, and the resulting files are embedded in the program.
#
# CMake runs again whenever the result of a glob changes. The first build generates code in web/src/gen, which must not
# make CMake run again in the second build. So that folder is created now, and no glob looks inside it.
set(parley_generated_web_folder ${PROJECT_SOURCE_DIR}/web/src/gen)
file(MAKE_DIRECTORY ${parley_generated_web_folder})
file(GLOB parley_web_app_paths CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/web/src/*)
list(REMOVE_ITEM parley_web_app_paths ${parley_generated_web_folder})
file(GLOB_RECURSE parley_web_app_sources CONFIGURE_DEPENDS
  ${PROJECT_SOURCE_DIR}/web/public/* ${PROJECT_SOURCE_DIR}/web/tools/*)
foreach(path IN LISTS parley_web_app_paths)
  if(IS_DIRECTORY ${path})
    file(GLOB_RECURSE folder_sources CONFIGURE_DEPENDS ${path}/*.ts ${path}/*.tsx ${path}/*.css)
    list(APPEND parley_web_app_sources ${folder_sources})
  elseif(path MATCHES "\\.(ts|tsx|css)$")
    list(APPEND parley_web_app_sources ${path})
  endif()
endforeach()
set(parley_web_app_dist ${PROJECT_SOURCE_DIR}/build/web/dist)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/web_app.built
  COMMAND ${PROJECT_SOURCE_DIR}/cmake/build_web_app.sh
  COMMAND ${CMAKE_COMMAND} -E touch ${CMAKE_CURRENT_BINARY_DIR}/web_app.built
  DEPENDS ${parley_web_app_sources} ${PROJECT_SOURCE_DIR}/cmake/build_web_app.sh
    ${PROJECT_SOURCE_DIR}/web/index.html ${PROJECT_SOURCE_DIR}/web/package.json ${PROJECT_SOURCE_DIR}/web/package-lock.json
    ${PROJECT_SOURCE_DIR}/web/tsconfig.json ${PROJECT_SOURCE_DIR}/web/vite.config.ts
    ${PROJECT_SOURCE_DIR}/proto/parley/v1/api.proto
  COMMENT "Building the web app (npm)"
  VERBATIM)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/web_app/embedded_web_app.cc
  COMMAND node ${PROJECT_SOURCE_DIR}/cmake/embed_web_app.mjs ${parley_web_app_dist} ${CMAKE_CURRENT_BINARY_DIR}/web_app
    gateway/web/embedded_files.h parley::gateway::embedded_web_app_files
  DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/web_app.built ${PROJECT_SOURCE_DIR}/cmake/embed_web_app.mjs
  COMMENT "Compressing the web app"
  VERBATIM)

parley_library(parley_gateway
  SOURCES
    admin_socket.cc
    core_on_event_loop.cc
    gateway.cc
    router.cc
    http/client_address.cc
    http/exchange.cc
    http/gzip.cc
    http/http1_parser.cc
    http/http_message.cc
    http/idle_stream_reset_filter.cc
    http/origin_policy.cc
    http/request_errors.cc
    http/stream_feed.cc
    legacy_grpc_peer/grpc_peer_wire.cc
    monitoring/grpc_health.cc
    monitoring/metrics.cc
    net/event_loop.cc
    net/listening_sockets.cc
    net/socket.cc
    net/worker_pool.cc
    peer/inbound_peer_connection.cc
    peer/outbound_peer_connection.cc
    peer/peer_link.cc
    peer/peer_links.cc
    peer/peer_port.cc
    peer/peer_transport.cc
    peer_wire/frame_wire.cc
    rpc/connect_protocol.cc
    rpc/dialect.cc
    rpc/event_encoder.cc
    rpc/grpc_protocol.cc
    rpc/grpc_reflection.cc
    rpc/message_codec.cc
    rpc/overdue_calls.cc
    rpc/request_decoder.cc
    rpc/rpc_method.cc
    rpc/unary_call.cc
    server/client_connection.cc
    server/http1_connection.cc
    server/http2_connection.cc
    server/http2_stream.cc
    server/https_redirect_on_http_port.cc
    server/https_redirect_on_tls_port.cc
    server/join_token_handler.cc
    server/join_token_redeemer.cc
    server/listener.cc
    server/tls_acceptor.cc
    web/download_headers.cc
    web/file_downloads.cc
    web/hook_responses.cc
    web/incoming_hooks.cc
    web/web_app_server.cc
    ${CMAKE_CURRENT_BINARY_DIR}/web_app/embedded_web_app.cc
  DEPENDS parley_service parley_node parley_tls parley_proto Boost::headers PkgConfig::nghttp2 prometheus-cpp::core
    PkgConfig::sodium
    spdlog::spdlog fmt::fmt ZLIB::ZLIB)
# The generated source changes with every change to the web app, so it is kept out of the unity build. The
# compiler cache sees only the names of the embedded files, not their contents. That is safe, because the
# source also contains a table of their hashes.
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/web_app/embedded_web_app.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_compile_definitions(parley_gateway PUBLIC BOOST_ASIO_NO_DEPRECATED)
