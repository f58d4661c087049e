# Helpers that run the CLI as a child process. Other test folders, such as tests/process, use them too.
add_library(parley_cli_runner STATIC cli_runner.cc tmux.cc)
target_include_directories(parley_cli_runner PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(parley_cli_runner PUBLIC parley_options parley_base fmt::fmt)

parley_test(parley_cli_unit_test
  SOURCES
    bench_report_test.cc
    chat_transcript_test.cc
    cli_context_test.cc
    cluster_status_test.cc
    examine_nodes_test.cc
    interrupt_handler_test.cc
    line_layout_test.cc
    message_format_test.cc
    network_probes_test.cc
    notification_rules_test.cc
    profile_test.cc
    progress_test.cc
    setup_plan_test.cc
    unreadable_keys_test.cc
    value_parsers_test.cc
  DEPENDS parley_cli)

parley_test(parley_demo_test
  SOURCES demo_dashboard_test.cc demo_components_test.cc demo_voter_tracker_test.cc launcher_test.cc
  DEPENDS parley_cli)

parley_test(parley_cli_test
  SOURCES
    basic_commands_test.cc
    chat_screen_test.cc
    open_command_test.cc
    text_and_password_input_test.cc
  DEPENDS parley_scripted_server parley_cli_runner parley_proto parley_tls)
add_dependencies(parley_cli_test parley)

# Tests of the behaviour that scripts rely on: write outcomes, JSON output and input validation.
parley_test(parley_cli_contract_test
  SOURCES
    bench_command_test.cc
    input_validation_test.cc
    interrupted_command_test.cc
    json_output_test.cc
    profile_errors_test.cc
    write_outcome_test.cc
  DEPENDS parley_scripted_server parley_cli_runner parley_proto TIMEOUT 240)
add_dependencies(parley_cli_contract_test parley)

parley_test(parley_cli_cluster_test
  SOURCES admin_socket_writes_test.cc cluster_commands_test.cc
  DEPENDS parley_cli_runner parley_gateway parley_test_service)
add_dependencies(parley_cli_cluster_test parley)

parley_python_suite(team_commands_suite.py DEPENDS parley parleyd TIMEOUT 300)
