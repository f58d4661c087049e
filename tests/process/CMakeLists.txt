# Test suites that start real parleyd processes. Each suite is a separate program, so that ctest reports it separately and
# gives it its own timeout.
add_library(parley_process_fixture STATIC
  api_cases/account_cases.cc api_cases/activity_cases.cc api_cases/api_under_test.cc api_cases/connect_api.cc
  api_cases/message_cases.cc api_cases/scripted_calls.cc api_cases/team_case.cc api_cases/test_user.cc
  support/cluster.cc support/doc_examples.cc support/faulty_proxy.cc support/membership_helpers.cc
  support/node_faults.cc support/process.cc support/raw_api.cc support/send_workload.cc support/small_disk.cc)
target_include_directories(parley_process_fixture PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(parley_process_fixture PUBLIC
  parley_options parley_client parley_launcher parley_cli_runner parley_http_connection PkgConfig::sodium fmt::fmt GTest::gmock GTest::gtest)

# Emulates several machines with network namespaces. A test gets this library through parley_test's option OWN_NETWORK.
add_library(parley_namespace_network STATIC support/namespace_network.cc)
target_link_libraries(parley_namespace_network PUBLIC parley_process_fixture)

# An LD_PRELOAD library that injects wrong clocks, failing syncs and power failures into a node.
parley_preload(fault_preload DEPENDS ${CMAKE_DL_LIBS})
add_dependencies(parley_process_fixture parley_fault_preload)

# Defines the suite NAME from NAME.cc. LONG marks a suite that has tests whose names begin with "Long". These mostly repeat
# other tests, for example with the remaining parameter combinations. `./dev test` skips them, and `./dev test --all` runs
# them.
function(parley_suite name timeout_s)
  set(labels process)
  if(LONG IN_LIST ARGN)
    list(REMOVE_ITEM ARGN LONG)
    list(APPEND labels long)
  endif()
  parley_test(${name} ${ARGN} SOURCES ${name}.cc DEPENDS parley_process_fixture LABELS ${labels} TIMEOUT ${timeout_s})
endfunction()

parley_suite(main_suite 300 LONG)
parley_suite(persistence_suite 600 LONG)
parley_suite(fault_tolerance_suite 900 ALONE LONG)

parley_suite(bad_input_suite 200)
parley_suite(bench_suite 300)
parley_suite(chat_tmux_suite 200)
parley_suite(cli_suite 300)
parley_suite(demo_suite 600)
parley_suite(disk_fault_suite 300)
target_link_libraries(disk_fault_suite PRIVATE SQLiteCpp)
parley_suite(docs_suite 200)
parley_suite(log_sink_suite 300)
parley_suite(members_suite 300)
target_link_libraries(members_suite PRIVATE SQLiteCpp)
parley_suite(proxy_suite 200)
parley_suite(random_input_suite 300)
target_link_libraries(random_input_suite PRIVATE parley_test_mutator SQLiteCpp)
parley_suite(retry_suite 400)
parley_suite(safety_suite 300)
target_link_libraries(safety_suite PRIVATE SQLiteCpp)
parley_suite(secrets_suite 200)
parley_suite(several_machines_suite 300 OWN_NETWORK)
parley_suite(start_up_suite 200)
parley_suite(watch_suite 400 OWN_NETWORK)
parley_suite(wrong_clock_suite 200)

# `./dev run` builds and runs the release build. From any other build, this suite would first have to wait for that build.
if(PROJECT_BINARY_DIR STREQUAL "${PROJECT_SOURCE_DIR}/build/release")
  parley_suite(dev_run_suite 300)
  parley_use_real_password_cost(dev_run_suite)  # The suite runs the command exactly as a user would.
endif()
# Sanitizers change the allocations and system calls that this suite counts.
if(PARLEY_SANITIZER STREQUAL "")
  parley_preload(count_preload DEPENDS ${CMAKE_DL_LIBS})
  parley_suite(cost_suite 200)
  add_dependencies(cost_suite parley_count_preload)
endif()
# These suites hash passwords at the production cost. safety_suite needs slow hashing to make logins overlap with
# password changes. secrets_suite searches the nodes' files for passwords and tokens, so its nodes must run as they do
# in production.
parley_use_real_password_cost(safety_suite secrets_suite)

# Tests the suites' own checks against fake servers with planted bugs.
parley_test(planted_bugs_test SOURCES planted_bugs_test.cc DEPENDS parley_process_fixture parley_scripted_server)

# These suites must not run at the same time. Both use the default ports if those are free, and one suite could take the
# port of a node that the other has killed and is about to restart.
if(TEST dev_run_suite)
  set_tests_properties(dev_run_suite demo_suite PROPERTIES RESOURCE_LOCK usual_ports)
endif()
