parley_test(importer_test
  SOURCES history_test.cc json_records_test.cc mattermost_test.cc parley_test.cc slack_test.cc
  DEPENDS parley_importer)
parley_test(import_writer_test
  SOURCES imported_history_test.cc writer_test.cc
  DEPENDS parley_import_writer chat_test_harness)

parley_python_suite(import_suite.py DEPENDS parley IMPORTS_FROM operating TIMEOUT 200)
parley_python_suite(import_cluster_suite.py DEPENDS parley parleyd IMPORTS_FROM operating exporter TIMEOUT 400)
