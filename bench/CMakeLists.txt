# Benchmarks. Each program prints its measurements. docs/performance.md lists the commands to run them.
parley_program(parley_load
  SOURCES load/main.cc load/local_cluster.cc load/account_deletion.cc
  DEPENDS parley_load_engine parley_cli parley_args fmt::fmt)
parley_program(watch_load
  SOURCES watch_load/main.cc load/local_cluster.cc
  DEPENDS parley_load_engine parley_cli parley_args fmt::fmt)
target_include_directories(parley_load PRIVATE ${PROJECT_SOURCE_DIR})  # For "bench/load/…"; "load/…" is src/load.
target_include_directories(watch_load PRIVATE ${PROJECT_SOURCE_DIR})
# These tests use watches over HTTP/1.1. They fail if any stream misses an event or receives a wrong one.
parley_register_test(watchers_resume_elsewhere LABELS process TIMEOUT 200
  COMMAND watch_load --streams 1000 --messages 200 --kill)
parley_register_test(watchers_of_the_leader_resume_elsewhere LABELS long TIMEOUT 200
  COMMAND watch_load --streams 300 --messages 200 --nodes 5 --leader --kill)
add_dependencies(tests_process watch_load parleyd)
add_dependencies(tests_long watch_load parleyd)
foreach(layer wal chat raft)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${layer}_bench.cc)
    parley_program(${layer}_bench SOURCES ${layer}_bench.cc DEPENDS parley_${layer} benchmark::benchmark)
  endif()
endforeach()
add_subdirectory(watch_clients)
add_subdirectory(peers)
