parley_library(parley_operations_health
  SOURCES
    health/api_messages.cc
    health/health_checks.cc
    health/local_disk.cc
    health/node_reports.cc
    health/set_aside_copies.cc
    health/task_monitor.cc
  DEPENDS parley_operations_cluster parley_health_probe parley_tls parley_proto spdlog::spdlog PkgConfig::utf8proc)
