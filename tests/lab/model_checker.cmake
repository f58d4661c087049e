parley_test(lab_model_checker_test SOURCES model_checker/model_checker_test.cc model_checker/safety_test.cc
  DEPENDS parley_lab_model_checker)

# The remaining tests explore so many states that they would take too long under a sanitizer.
if(NOT PARLEY_SANITIZER STREQUAL "")
  return()
endif()

parley_test(lab_model_checker_search_test SOURCES model_checker/search_test.cc
  DEPENDS parley_lab_model_checker LABELS sim slow TIMEOUT 300)

# For each planted bug, a program is built from the Raft core with one patched file. The program cannot take the other
# files from parley_raft, because a unity build compiles them together with the original of the patched file.
set(plantable_files
  src/raft/membership.cc src/raft/internal/election_and_pre_vote.cc src/raft/internal/follower.cc
  src/raft/internal/leader.cc)
list(TRANSFORM plantable_files PREPEND ${parley_root}/ OUTPUT_VARIABLE plantable_sources)
get_target_property(shared_sources parley_raft SOURCES)
list(FILTER shared_sources EXCLUDE REGEX "^policy/")
list(TRANSFORM shared_sources PREPEND ${parley_root}/src/raft/)
list(REMOVE_ITEM shared_sources ${plantable_sources})

add_library(lab_plant_shared OBJECT ${shared_sources} model_checker/find_plant.cc)
set_target_properties(lab_plant_shared PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
set_source_files_properties(model_checker/find_plant.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(lab_plant_shared PRIVATE parley_options fmt::fmt)
foreach(source IN LISTS plantable_sources)
  cmake_path(GET source STEM stem)
  add_library(lab_unpatched_${stem} OBJECT ${source})
  target_link_libraries(lab_unpatched_${stem} PRIVATE parley_options)
endforeach()

# Tests that the model checker finds a violation of `property` within `preset`, once `patch` is applied.
function(lab_plant patch preset property)
  cmake_path(GET patch STEM bug)
  set(name lab_plant_${bug}_test)
  set(folder ${CMAKE_CURRENT_BINARY_DIR}/plants/${bug})
  set(script ${CMAKE_CURRENT_SOURCE_DIR}/model_checker/apply_plant.cmake)
  file(STRINGS ${patch} patched_file REGEX "^\\+\\+\\+ b/")
  string(REPLACE "+++ b/" "" patched_file "${patched_file}")
  if(NOT patched_file IN_LIST plantable_files)
    message(FATAL_ERROR "${patch} must change exactly one of these files: ${plantable_files}")
  endif()
  add_custom_command(OUTPUT ${folder}/${patched_file}
    COMMAND ${CMAKE_COMMAND} -DROOT=${parley_root} -DSOURCE=${patched_file} -DFOLDER=${folder} -DPATCH=${patch} -P ${script}
    DEPENDS ${parley_root}/${patched_file} ${patch} ${script})

  add_executable(${name} ${folder}/${patched_file})
  set_target_properties(${name} PROPERTIES UNITY_BUILD OFF RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  target_link_libraries(${name} PRIVATE lab_plant_shared parley_lab_model_checker)
  list(REMOVE_ITEM plantable_files ${patched_file})
  foreach(file IN LISTS plantable_files)
    cmake_path(GET file STEM stem)
    target_link_libraries(${name} PRIVATE lab_unpatched_${stem})
  endforeach()
  parley_register_test(${name} COMMAND ${name} ${preset} ${property} LABELS long)
endfunction()

set(simulator_plants ${parley_root}/tests/sim/plants)
set(own_plants ${CMAKE_CURRENT_SOURCE_DIR}/model_checker/plants)
lab_plant(${simulator_plants}/commit_older_term.patch elections "leader completeness")
lab_plant(${simulator_plants}/acknowledge_unwritten.patch crashes "durability")
lab_plant(${simulator_plants}/keep_conflicting_suffix.patch replication "durability")
lab_plant(${simulator_plants}/count_learner.patch learners "durability")
lab_plant(${own_plants}/send_unsynced_vote.patch crashes "election safety")
lab_plant(${own_plants}/vote_for_outdated_log.patch replication "leader completeness")
lab_plant(${own_plants}/skip_joint_consensus.patch membership "leader completeness")
