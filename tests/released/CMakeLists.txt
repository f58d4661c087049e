# What was released stays good: data that a release has stored, and what it offered, against the programs of this build.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(suite data_suite interface_suite upgrade_suite)
  parley_register_test(released_${suite}
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${suite}.py LABELS process TIMEOUT 300)
endforeach()
