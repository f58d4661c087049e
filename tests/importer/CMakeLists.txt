parley_test(importer_test
  SOURCES history_test.cc json_records_test.cc mattermost_test.cc parley_test.cc slack_test.cc
  DEPENDS parley_importer)
parley_test(import_writer_test
  SOURCES imported_history_test.cc writer_test.cc
  DEPENDS parley_import_writer chat_test_harness)

add_custom_target(import_suite)
add_dependencies(import_suite parley)
parley_register_test(import_suite LABELS process TIMEOUT 200
  COMMAND ${CMAKE_COMMAND} -E env PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/operating
    /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/import_suite.py)

add_custom_target(import_cluster_suite)
add_dependencies(import_cluster_suite parley parleyd)
parley_register_test(import_cluster_suite LABELS process TIMEOUT 400
  COMMAND ${CMAKE_COMMAND} -E env PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/operating:${PROJECT_SOURCE_DIR}/tests/exporter
    /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/import_cluster_suite.py)
