parley_library(parley_load_engine
  SOURCES
    delivery_tracker.cc
    endpoints.cc
    histogram.cc
    leader_poller.cc
    load_generator.cc
    node_cpu.cc
    rate_schedule.cc
    server_affinity.cc
    temporary_accounts.cc
    watch_stream.cc
    watcher_pool.cc
  DEPENDS parley_base parley_client parley_http_client parley_proto_grpc Boost::headers fmt::fmt)
target_compile_definitions(parley_load_engine PUBLIC BOOST_ASIO_NO_DEPRECATED)
