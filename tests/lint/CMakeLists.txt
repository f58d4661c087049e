find_package(Python3 REQUIRED COMPONENTS Interpreter)
parley_register_test(tidy_test
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py --self-check ${PROJECT_SOURCE_DIR})
parley_register_test(docs_test
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/docs.py --self-check ${PROJECT_SOURCE_DIR})
parley_register_test(scenarios_test
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/scenarios.py --self-check ${PROJECT_SOURCE_DIR})
