# Python suites that run parley-lab as real processes.
foreach(subject classroom commands failure network operations restart)
  set(suite lab_${subject}_suite)
  add_custom_target(${suite})
  add_dependencies(${suite} parley-lab)
  parley_register_test(${suite} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/${suite}.py LABELS process TIMEOUT 200)
endforeach()
