add_custom_target(export_suite)
add_dependencies(export_suite parley parleyd)
parley_register_test(export_suite LABELS process TIMEOUT 200
  COMMAND ${CMAKE_COMMAND} -E env PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/operating
    /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/export_suite.py)
