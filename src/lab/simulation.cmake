# The files in counterexamples/, in the order in which a learner should see them.
set(lab_examples
  clean-crashes one-server-alive split-brain overwritten-copy
  write-to-all-nothing-lost write-to-all-one-order write-to-all-no-stale-read write-to-all-replicas-equal
  bully-nothing-lost bully-no-stale-read bully-replicas-equal
  election-storm)

set(lab_example_files "")
foreach(name IN LISTS lab_examples)
  set(path ${CMAKE_CURRENT_LIST_DIR}/counterexamples/${name}.json)
  file(READ ${path} contents)
  string(APPEND lab_example_files "{\"${name}\", R\"json(${contents})json\"},\n")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
endforeach()
file(CONFIGURE OUTPUT example_files.cc @ONLY CONTENT [[
#include "lab/trace/example_files.h"
std::vector<parley::lab::ExampleFile> parley::lab::example_files() { return {
@lab_example_files@}; }
]])

parley_library(parley_lab_simulation
  SOURCES
    checkers/checkers.cc
    checkers/promises.cc
    experiment/availability_and_cost.cc
    experiment/comparison.cc
    experiment/comparison_report.cc
    experiment/message_texts.cc
    experiment/parallel_runs.cc
    experiment/run.cc
    experiment/schedule_generator.cc
    search/counterexample_search.cc
    search/minimization.cc
    search/schedule_enumeration.cc
    simulation/event_queue.cc
    simulation/links.cc
    simulation/recorder.cc
    simulation/simulated_network.cc
    simulation/simulated_server.cc
    simulation/simulated_users.cc
    simulation/simulator.cc
    trace/examples.cc
    trace/trace_file.cc
    ${CMAKE_CURRENT_BINARY_DIR}/example_files.cc
  DEPENDS parley_lab_protocols parley_base parley_raft SQLiteCpp SQLite3::SQLite3 fmt::fmt nlohmann_json::nlohmann_json)
