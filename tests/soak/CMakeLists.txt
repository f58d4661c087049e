# Soak tests with real processes, run by `./dev soak members`, `faults` and `history`. A short version of each is also part
# of the regular tests.
add_library(parley_soak STATIC
  support/chat_model.cc support/file_corruption.cc support/history.cc support/history_checker.cc
  support/mixed_workload.cc support/soak_run.cc)
target_link_libraries(parley_soak PUBLIC parley_process_fixture)

parley_test(soak_history_checker_test SOURCES history_checker_test.cc DEPENDS parley_soak)
parley_test(members_soak SOURCES members_soak.cc DEPENDS parley_soak LABELS process TIMEOUT 300)
foreach(run faults history)
  parley_test(${run}_soak OWN_NETWORK SOURCES ${run}_soak.cc DEPENDS parley_soak LABELS process TIMEOUT 300)
endforeach()
# Of the tests in faults_soak, the regular tests run only the power failure on all nodes.
set_property(TEST faults_soak APPEND PROPERTY ENVIRONMENT "GTEST_FILTER=PowerFails.*")
# This test needs an older release, which `./dev soak upgrade` builds, so it is not registered with ctest.
add_executable(upgrade_soak EXCLUDE_FROM_ALL upgrade_soak.cc)
target_link_libraries(upgrade_soak PRIVATE parley_options parley_soak GTest::gtest_main)
target_include_directories(upgrade_soak PRIVATE ${PROJECT_SOURCE_DIR})
add_dependencies(upgrade_soak parleyd parley)
set_target_properties(upgrade_soak PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
