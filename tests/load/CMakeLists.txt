parley_test(load_unit_test
  SOURCES
    delivery_tracker_test.cc
    gap_tracker_test.cc
    histogram_test.cc
    node_cpu_test.cc
    rate_schedule_test.cc
    server_affinity_test.cc
    watcher_pool_test.cc
  DEPENDS parley_load_engine)
parley_test(load_test
  SOURCES load_generator_test.cc
  DEPENDS parley_load_engine parley_scripted_server)
