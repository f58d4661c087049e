# Everything except main() is in a library, so that unit tests can link against it.
parley_library(parley_cli
  SOURCES account_commands.cc app.cc bench_command.cc chat_command.cc chat_log.cc chat_sender.cc cluster_commands.cc cluster_status.cc cluster_verdict.cc command_line.cc
    demo_command.cc exit_code.cc input.cc interruption.cc library_logs.cc line_editor.cc mailbox.cc message_commands.cc no_answer.cc open_command.cc output.cc page_probe.cc
    password.cc profile.cc progress.cc session.cc signals.cc
    terminal_text.cc typed_line.cc utf8_locale.cc values.cc watch_command.cc
    bench/bench.cc bench/ground.cc bench/outages.cc bench/measurement.cc bench/report.cc bench/units.cc
    demo/ack_times.cc demo/acts.cc demo/child.cc demo/data_folder.cc demo/demo.cc demo/namespaces.cc demo/nodes.cc
    demo/peer_proxies.cc demo/picture.cc demo/record.cc demo/screen.cc demo/script.cc demo/socket_owner.cc
    demo/status_poller.cc demo/story.cc demo/strip_chart.cc demo/styled.cc demo/talk.cc demo/votes.cc
    backup_command.cc diagnosis.cc doctor_command.cc export_command.cc local_node.cc tls_commands.cc admin_commands.cc errand.cc
    change_commands.cc event_lines.cc people_commands.cc room_commands.cc file_commands.cc local_file.cc uploads.cc backup_target.cc command_groups.cc
  DEPENDS parley_base parley_version parley_backup parley_client parley_load_engine fmt::fmt tomlplusplus::tomlplusplus PkgConfig::readline)
parley_program(parley SOURCES main.cc DEPENDS parley_cli)
