# The program watch_clients keeps many watch streams open. `./dev soak watchers` uses it, and so do the suites in
# tests/operating that test watches.
parley_program(watch_clients
  SOURCES loopback_baseline.cc main.cc watch_connection.cc watcher.cc watcher_crowd.cc
  DEPENDS bench_http2_client parley_args parley_base parley_http_client parley_proto parley_tls fmt::fmt)
