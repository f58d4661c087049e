# Checks of the source tree that need no build. `./dev lint` runs most of them too.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
function(parley_lint_test name script)
  parley_register_test(${name}
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} --self-check ${PROJECT_SOURCE_DIR})
endfunction()

parley_lint_test(tidy_test source_rules.py)
parley_lint_test(docs_test doc_references.py)
parley_lint_test(scenarios_test scenarios.py)
parley_lint_test(folder_sizes_test folder_sizes.py)
parley_lint_test(retired_terms_test retired_terms.py)
