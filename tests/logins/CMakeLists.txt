add_custom_target(login_suite)
add_dependencies(login_suite parley parleyd parley_fault_preload)
parley_register_test(login_suite LABELS process TIMEOUT 300
  COMMAND ${CMAKE_COMMAND} -E env PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/operating
    /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/login_suite.py)
