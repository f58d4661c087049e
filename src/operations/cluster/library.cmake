parley_library(parley_operations_cluster
  SOURCES cluster/node_cluster_access.cc cluster/node_id_reservation.cc cluster/restore_guard.cc cluster/task_thread.cc
  DEPENDS parley_node spdlog::spdlog PkgConfig::sodium)
