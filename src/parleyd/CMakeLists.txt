parley_library(parley_parleyd
  SOURCES
    certificates.cc
    command_line.cc
    config_check.cc
    config_file.cc
    data_folder.cc
    folder_owner.cc
    logging.cc
    member_probe.cc
    membership_recorder.cc
    missing_data_check.cc
    operations_options.cc
    options.cc
    recover_and_restore.cc
    reset.cc
    set_aside.cc
    setting_values.cc
    signals_and_restart.cc
    stderr_log_writer.cc
    systemd.cc
  DEPENDS
    parley_backup_repository parley_operations_backups parley_operations_public_certificate parley_outbound
    parley_args parley_base parley_version parley_chat parley_http_client parley_node parley_tls parley_wal parley_web_push
    PkgConfig::systemd tomlplusplus::tomlplusplus spdlog::spdlog fmt::fmt)
parley_program(parleyd SOURCES main.cc DEPENDS parley_parleyd parley_gateway parley_operations parley_allocator)
