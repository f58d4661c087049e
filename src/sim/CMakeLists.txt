parley_library(parley_sim_disk SOURCES faulty_file_system.cc DEPENDS parley_wal parley_base)

# The simulator: runs the production code of whole nodes in virtual time.
parley_library(parley_sim_shipped
  SOURCES scheduler.cc shipped/cluster.cc shipped/core_watch.cc shipped/failover.cc shipped/history.cc shipped/late_node.cc shipped/ledger.cc
    shipped/links.cc shipped/nemesis.cc shipped/node.cc shipped/node_life.cc shipped/old_copies.cc shipped/operator.cc shipped/people.cc
    shipped/run.cc shipped/soak.cc shipped/sqlite_disk.cc shipped/state_look.cc
    shipped/blob_runner.cc shipped/file_checker.cc shipped/uploader.cc shipped/maintenance.cc
  DEPENDS parley_node parley_sim_disk SQLiteCpp SQLite::SQLite3 fmt::fmt spdlog::spdlog)

parley_program(parley_sim SOURCES main.cc DEPENDS parley_sim_shipped CLI11::CLI11 fmt::fmt)
