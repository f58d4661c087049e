# Benchmarks. Each program prints its measurements. docs/performance.md has the main results and their commands.
parley_program(parley_load
  SOURCES load/main.cc load/local_cluster.cc load/account_deletion.cc
  DEPENDS parley_load_engine parley_cli parley_args fmt::fmt)
target_include_directories(parley_load PRIVATE ${PROJECT_SOURCE_DIR})  # For "bench/load/…"; "load/…" is src/load.
foreach(layer wal chat)
  parley_program(${layer}_bench SOURCES ${layer}_bench.cc DEPENDS parley_${layer} benchmark::benchmark)
endforeach()
add_subdirectory(http2_client)
add_subdirectory(watch_clients)
add_subdirectory(peers)
