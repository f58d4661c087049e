parley_test(sim_test
  SOURCES
    command_line_test.cc
    failover_test.cc
    log_checker_test.cc
    membership_status_test.cc
    rollback_test.cc
    scheduler_test.cc
    simulation_test.cc
    snapshot_crash_test.cc
    snapshot_link_faults_test.cc
    sqlite_disk_test.cc
  DEPENDS parley_simulator LABELS sim slow TIMEOUT 600)

# The simulation that plain `./dev test` runs.
if(PARLEY_SANITIZER STREQUAL "")
  add_custom_target(sim_quick_test)
  add_dependencies(sim_quick_test parley_sim)
  parley_register_test(sim_quick_test COMMAND parley_sim --seeds 100 LABELS sim)

  # This planted bug causes a failure by itself, so minimizing the run removes every fault.
  parley_register_test(sim_failure_report_test COMMAND parley_sim --seeds 20 --plant stale_read LABELS sim)
  set_tests_properties(sim_failure_report_test PROPERTIES PASS_REGULAR_EXPRESSION "also occurs without any injected fault")
endif()

find_package(Python3 REQUIRED COMPONENTS Interpreter)
parley_register_test(sim_plants_apply_test
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/plants/plants.py --check LABELS sim)
