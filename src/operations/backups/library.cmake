parley_library(parley_operations_backups
  SOURCES
    backups/backup_attempt.cc
    backups/backup_record.cc
    backups/backup_schedule.cc
    backups/backup_settings.cc
    backups/backup_task.cc
  DEPENDS parley_operations_cluster parley_backup_repository parley_health spdlog::spdlog)
