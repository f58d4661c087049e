# The lean HTTP/2 client that peer_load and watch_clients share.
parley_library(bench_http2_client SOURCES http2_client.cc DEPENDS parley_base parley_tls PkgConfig::nghttp2)
target_include_directories(bench_http2_client PUBLIC ${PROJECT_SOURCE_DIR})
