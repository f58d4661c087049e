# A library of its own, because the benchmarks and the process tests use it too.
parley_library(parley_launcher
  SOURCES launcher/child_process.cc launcher/free_ports.cc launcher/node_command.cc launcher/process_control.cc
  DEPENDS parley_base fmt::fmt)

# Everything else except main() is in a library, so that unit tests can link against it.
parley_library(parley_cli
  SOURCES
    args/input_validation.cc args/time_parsers.cc args/value_parsers.cc
    bench/bench_fixture.cc bench/bench_report.cc bench/measurement.cc bench/number_format.cc
    bench/outage_detector.cc bench/run_bench.cc
    chat/chat_transcript.cc chat/chat_worker.cc chat/missed_mentions.cc chat/notification_rules.cc
    chat/notifier.cc
    cluster/backup_target.cc cluster/ca_rotation_flow.cc cluster/cluster_status.cc cluster/verify_report.cc
    commands/account_commands.cc commands/activity_commands.cc commands/admin_commands.cc commands/backup_command.cc
    commands/bench_command.cc commands/chat_command.cc commands/cluster_commands.cc commands/demo_command.cc
    commands/doctor_command.cc commands/may_restart_command.cc
    commands/edit_and_search_commands.cc commands/export_command.cc
    commands/file_commands.cc commands/help_groups.cc commands/message_commands.cc commands/open_command.cc
    commands/people_commands.cc commands/preference_commands.cc commands/program.cc commands/room_commands.cc
    commands/tls_commands.cc commands/watch_command.cc
    commands/bot_commands.cc commands/hook_commands.cc commands/push_commands.cc commands/rate_limits_command.cc
    commands/erasure_commands.cc
    commands/admin_login_commands.cc commands/second_factor_commands.cc login/login_steps.cc process/open_browser.cc
    context/bot_lookup.cc terminal/integration_format.cc
    commands/cluster_invite_command.cc commands/setup_command.cc commands/setup_options.cc
    cluster/stored_backups.cc commands/scheduled_backup_commands.cc
    context/node_settings.cc context/admin_socket.cc context/cli_context.cc context/connection_diagnosis.cc context/conversation_lookup.cc
    context/password_prompt.cc context/profile.cc context/rpc_helper.cc context/web_app_probe.cc
    demo/ack_times.cc demo/action_runner.cc demo/auto_script.cc demo/dashboard.cc
    demo/data_folder.cc demo/demo.cc demo/local_cluster.cc demo/namespace_network.cc demo/peer_proxies.cc
    demo/screen.cc demo/socket_owner.cc demo/status_poller.cc demo/strip_chart.cc demo/styled_line.cc
    demo/timeline.cc demo/voter_tracker.cc demo/workload.cc demo/write_history.cc
    files/local_file.cc files/uploads.cc
    process/exit_code.cc process/interrupt_handler.cc process/library_logs.cc process/mailbox.cc
    process/signal_fd.cc process/utf8_locale.cc
    terminal/line_editor.cc terminal/line_layout.cc terminal/message_format.cc terminal/output.cc
    terminal/progress.cc terminal/qr_code.cc
    setup/chat_address.cc setup/post_start_steps.cc setup/data_step.cc setup/inspection.cc setup/installation.cc
    setup/machine_invitation.cc setup/join_line.cc setup/leader_wait.cc setup/local_node.cc setup/network_probes.cc
    setup/node_service.cc setup/plan.cc setup/programs.cc setup/run_setup.cc setup/shared_settings.cc setup/summary.cc
    setup/backup_key_check.cc setup/undo_log.cc
    commands/import_command.cc import/import_summary.cc import/node_destination.cc import/run_import.cc
    commands/claim_links_command.cc
    cluster/backup_stream.cc commands/cluster_export_command.cc
  DEPENDS parley_args parley_base parley_version parley_backup parley_backup_repository parley_client parley_exporter parley_health_probe parley_import_writer parley_launcher parley_load_engine parley_time_zone fmt::fmt tomlplusplus::tomlplusplus PkgConfig::idn2 PkgConfig::qrencode PkgConfig::readline)
parley_program(parley SOURCES main.cc DEPENDS parley_cli parley_allocator)
