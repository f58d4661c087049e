# Helpers that run the CLI as a child process. Other test folders, such as tests/process, use them too.
add_library(parley_cli_runner STATIC cli_runner.cc tmux.cc)
target_include_directories(parley_cli_runner PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(parley_cli_runner PUBLIC parley_options parley_base fmt::fmt)

parley_test(parley_parts_test
  SOURCES bench_parts_test.cc chat_log_test.cc command_line_test.cc diagnosis_test.cc interruption_test.cc profile_test.cc progress_test.cc terminal_text_test.cc typed_line_test.cc
  DEPENDS parley_cli)

parley_test(parley_demo_test
  SOURCES demo_chart_test.cc demo_parts_test.cc demo_votes_test.cc
  DEPENDS parley_cli)

parley_test(parley_cli_test
  SOURCES chat_screen_test.cc cli_test.cc cli_text_test.cc open_test.cc
  DEPENDS parley_scripted_server parley_cli_runner parley_proto)
add_dependencies(parley_cli_test parley)

# Tests of the behaviour that scripts rely on: write outcomes, JSON output and input validation.
parley_test(parley_cli_contract_test
  SOURCES cli_bench_test.cc cli_input_test.cc cli_interruption_test.cc cli_json_test.cc cli_outcome_test.cc cli_profile_test.cc
  DEPENDS parley_scripted_server parley_cli_runner parley_proto TIMEOUT 240)
add_dependencies(parley_cli_contract_test parley)

parley_test(parley_cli_cluster_test
  SOURCES cli_cluster_test.cc
  DEPENDS parley_cli_runner parley_gateway parley_test_service)
add_dependencies(parley_cli_cluster_test parley)
