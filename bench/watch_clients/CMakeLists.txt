# watch_clients holds the watches for `./dev soak watchers` and for tests/operating/watchers_suite.py.
parley_program(watch_clients
  SOURCES loopback_baseline.cc main.cc watch_connection.cc watcher.cc watcher_crowd.cc
  DEPENDS parley_args parley_base parley_proto parley_tls PkgConfig::nghttp2 fmt::fmt)
target_include_directories(watch_clients PRIVATE ${PROJECT_SOURCE_DIR})
