# Compatibility tests: the programs of this build must open the data that earlier releases stored, and must still offer
# those releases' interfaces.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(suite data_suite interface_suite upgrade_suite)
  parley_register_test(released_${suite}
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${suite}.py LABELS process TIMEOUT 300)
endforeach()
add_dependencies(tests_released parley parleyd)
