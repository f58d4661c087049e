# npm builds the web app in web/, and the resulting files are embedded in the program.
file(GLOB_RECURSE parley_page_sources CONFIGURE_DEPENDS
  ${PROJECT_SOURCE_DIR}/web/src/*.ts ${PROJECT_SOURCE_DIR}/web/src/*.tsx ${PROJECT_SOURCE_DIR}/web/src/*.css
  ${PROJECT_SOURCE_DIR}/web/public/* ${PROJECT_SOURCE_DIR}/web/tools/*)
list(FILTER parley_page_sources EXCLUDE REGEX "/web/src/gen/")
set(parley_page_dist ${PROJECT_SOURCE_DIR}/build/web/dist)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/page.built
  COMMAND ${PROJECT_SOURCE_DIR}/cmake/build_page.sh
  COMMAND ${CMAKE_COMMAND} -E touch ${CMAKE_CURRENT_BINARY_DIR}/page.built
  DEPENDS ${parley_page_sources} ${PROJECT_SOURCE_DIR}/cmake/build_page.sh
    ${PROJECT_SOURCE_DIR}/web/index.html ${PROJECT_SOURCE_DIR}/web/package.json ${PROJECT_SOURCE_DIR}/web/package-lock.json
    ${PROJECT_SOURCE_DIR}/web/tsconfig.json ${PROJECT_SOURCE_DIR}/web/vite.config.ts
    ${PROJECT_SOURCE_DIR}/proto/parley/v1/api.proto
  COMMENT "Building the page (npm)"
  VERBATIM)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/page/embedded_page.cc
  COMMAND node ${PROJECT_SOURCE_DIR}/cmake/embed_page.mjs ${parley_page_dist} ${CMAKE_CURRENT_BINARY_DIR}/page
  DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/page.built ${PROJECT_SOURCE_DIR}/cmake/embed_page.mjs
  COMMENT "Compressing the page"
  VERBATIM)

parley_library(parley_gateway
  SOURCES accepted_peer.cc admin_socket.cc callee.cc client_connection.cc codec.cc connect.cc code_desk.cc dial.cc
    dialect.cc doorway.cc early_resets.cc event_encoder.cc exchange.cc frame_wire.cc gateway.cc grpc.cc grpc_wire.cc health.cc http.cc
    http1_connection.cc http2_connection.cc http2_stream.cc listen.cc loop.cc metrics.cc origins.cc page.cc
    peer_link.cc peer_links.cc peer_port.cc peer_transport.cc reflection.cc refusals.cc request_reader.cc router.cc
    socket.cc stream_feed.cc core_on_loop.cc tls_gate.cc client_address.cc downloads.cc file_headers.cc
    gzip.cc request_decoder.cc unary_call.cc worker_pool.cc https_redirect.cc
    ${CMAKE_CURRENT_BINARY_DIR}/page/embedded_page.cc
  DEPENDS parley_service parley_node parley_tls parley_proto Boost::headers PkgConfig::nghttp2 prometheus-cpp::core PkgConfig::sodium
    spdlog::spdlog fmt::fmt ZLIB::ZLIB)
# The generated source changes with every change to the web app, so it is kept out of the unity build. The
# compiler cache sees only the names of the embedded files, not their contents. That is safe, because the
# source also contains a table of their hashes.
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/page/embedded_page.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_compile_definitions(parley_gateway PUBLIC BOOST_ASIO_NO_DEPRECATED BOOST_BEAST_USE_STD_STRING_VIEW)
