# watch_clients holds the watches for `./dev soak watchers` and for the suites on watches in tests/operating.
parley_program(watch_clients
  SOURCES loopback_baseline.cc main.cc watch_connection.cc watcher.cc watcher_crowd.cc
  DEPENDS bench_http2_client parley_args parley_base parley_http_client parley_proto parley_tls fmt::fmt)
