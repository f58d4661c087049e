# This test builds a project of its own, so a sanitized build has no reason to repeat it.
if(PARLEY_PRECOMPILE_HEADERS AND PARLEY_SANITIZER STREQUAL "")
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  parley_register_test(compiler_cache_test
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/compiler_cache_test.py)
endif()
