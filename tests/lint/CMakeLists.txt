# Checks of the source tree and the docs. `./dev lint` also runs most of the checks that need no build.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
function(parley_lint_test name script)
  parley_register_test(${name}
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} --self-check ${PROJECT_SOURCE_DIR})
endfunction()

# These checks run none of Parley's programs, so a sanitized build has no reason to repeat them.
if(PARLEY_SANITIZER STREQUAL "")
  parley_lint_test(tidy_test source_rules.py)
  parley_lint_test(docs_test doc_references.py)
  parley_lint_test(scenarios_test scenarios.py)
  parley_lint_test(folder_sizes_test folder_sizes.py)
  parley_lint_test(retired_terms_test retired_terms.py)
  parley_register_test(failed_tests_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/failed_tests_test.py)
  parley_register_test(stages_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/stages_test.py)
  parley_register_test(test_selection_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/test_selection_test.py)
  parley_register_test(toolchain_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/toolchain_test.py)
endif()

# These tests fail if a generated page in docs/reference is out of date.
function(parley_reference_test name)
  add_custom_target(${name}_reference_test)
  add_dependencies(${name}_reference_test parley parleyd)
  parley_register_test(${name}_reference_test LABELS process
    COMMAND Python3::Interpreter -B ${PROJECT_SOURCE_DIR}/docs/tools/${name}_reference.py --check ${ARGN})
endfunction()

parley_reference_test(cli ${PROJECT_BINARY_DIR})
parley_reference_test(settings ${PROJECT_BINARY_DIR})
parley_reference_test(metrics)
