parley_test(raft_codec_test SOURCES codec_test.cc DEPENDS parley_raft)
parley_test(raft_unit_test
  SOURCES
    core_test.cc
    durability_test.cc
    durable_positions_test.cc
    log_test.cc
    membership_test.cc
    progress_test.cc
    quorum_test.cc
    read_index_test.cc
    released_names_test.cc
  DEPENDS parley_raft rapidcheck rapidcheck_gtest)

set(scripted_cluster script_command.cc script_disk.cc scripted_cluster.cc)

parley_test(raft_script_test SOURCES golden_scripts_test.cc ${scripted_cluster} DEPENDS parley_raft fmt::fmt)
target_compile_definitions(raft_script_test PRIVATE PARLEY_RAFT_TESTDATA="${CMAKE_CURRENT_SOURCE_DIR}/testdata")

parley_test(raft_membership_policy_test OPTIMIZED
  SOURCES committed_positions_test.cc membership_policy_test.cc policy_cluster.cc ${scripted_cluster}
  DEPENDS parley_raft fmt::fmt)

parley_test(raft_random_runs_test OPTIMIZED
  SOURCES random_runs_test.cc ${scripted_cluster}
  DEPENDS parley_raft fmt::fmt)

# Builds and runs the example program that src/raft/README.md describes.
add_executable(raft_example_test ${parley_root}/src/raft/example/counter.cc)
target_link_libraries(raft_example_test PRIVATE parley_raft fmt::fmt)
parley_register_test(raft_example_test COMMAND raft_example_test)

if(PROJECT_NAME STREQUAL "parley" AND PARLEY_SANITIZER STREQUAL "")
  parley_register_test(raft_library_test LABELS unit slow TIMEOUT 300 COMMAND ${CMAKE_COMMAND} -DROOT=${parley_root}
    -DFOLDER=${PROJECT_BINARY_DIR}/raft_standalone -DCOMPILER=${CMAKE_CXX_COMPILER} -P ${CMAKE_CURRENT_SOURCE_DIR}/library_test.cmake)
endif()
