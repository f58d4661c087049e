# The simulated disk and the scheduler are separate libraries, so that unit tests can use them without building the
# whole simulator.
parley_library(parley_sim_disk SOURCES environment/faulty_file_system.cc DEPENDS parley_wal parley_base)
parley_library(parley_sim_scheduler SOURCES environment/scheduler.cc DEPENDS parley_base)

# The simulator: runs the production code of whole nodes in virtual time.
parley_library(parley_simulator
  SOURCES
    command_line.cc
    checkers/consensus_checker.cc
    checkers/history_checker.cc
    checkers/log_checker.cc
    checkers/state_hash_reader.cc
    cluster/activity_client.cc
    cluster/file_checker.cc
    cluster/integration_client.cc
    cluster/sequential_client.cc
    cluster/simulated_clients.cc
    cluster/simulated_cluster.cc
    cluster/simulated_operator.cc
    cluster/uploader.cc
    environment/simulated_network.cc
    environment/sqlite_disk.cc
    faults/nemesis.cc
    faults/old_copy_restorer.cc
    node/blob_runner.cc
    node/process_run.cc
    node/simulated_node.cc
    scenarios/failover.cc
    scenarios/planned_maintenance.cc
    scenarios/random_fault_run.cc
    scenarios/seed_runner.cc
    scenarios/snapshot_crash.cc
  DEPENDS parley_args parley_node parley_sim_disk parley_sim_scheduler SQLiteCpp SQLite3::SQLite3 fmt::fmt
    spdlog::spdlog)

# A seed spends most of its time in SQLite and in the allocator, so the simulator links static builds of both. Debian's
# static SQLite has the same version and options as the shared one. It is faster, because the shared library's internal
# calls go through the dynamic linker's table and cannot be inlined. WHOLE_ARCHIVE makes the linker prefer these
# archives to the shared libraries, wherever they are on the command line. Sanitizer builds use the sanitizer's own
# allocator.
if(PARLEY_SANITIZER STREQUAL "")
  find_library(static_sqlite_library libsqlite3.a REQUIRED)
  find_library(static_tcmalloc_library libtcmalloc_minimal.a REQUIRED)
  target_link_libraries(parley_simulator INTERFACE
    "$<LINK_LIBRARY:WHOLE_ARCHIVE,${static_sqlite_library},${static_tcmalloc_library}>")
endif()

parley_program(parley_sim SOURCES main.cc DEPENDS parley_simulator parley_args fmt::fmt)
