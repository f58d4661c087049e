parley_library(parley_sim_disk SOURCES environment/faulty_file_system.cc DEPENDS parley_wal parley_base)

# The simulator: runs the production code of whole nodes in virtual time.
parley_library(parley_simulator
  SOURCES
    command_line.cc
    checkers/consensus_checker.cc checkers/history_checker.cc checkers/log_checker.cc
    checkers/state_hash_reader.cc
    cluster/activity_client.cc cluster/file_checker.cc cluster/integration_client.cc cluster/sequential_client.cc
    cluster/simulated_clients.cc cluster/simulated_cluster.cc cluster/simulated_operator.cc cluster/uploader.cc
    environment/scheduler.cc environment/simulated_network.cc environment/sqlite_disk.cc
    faults/nemesis.cc faults/old_copy_restorer.cc
    node/blob_runner.cc node/process_run.cc node/simulated_node.cc
    scenarios/failover.cc scenarios/planned_maintenance.cc scenarios/random_fault_run.cc
    scenarios/seed_runner.cc scenarios/snapshot_crash.cc
  DEPENDS parley_args parley_node parley_sim_disk SQLiteCpp SQLite::SQLite3 fmt::fmt spdlog::spdlog)

parley_program(parley_sim SOURCES main.cc DEPENDS parley_simulator parley_args fmt::fmt)
