# The test builds a project of its own. It runs once with GCC, in the release build, and once with Clang, in the build
# with AddressSanitizer, because the two compilers handle precompiled headers differently.
if(PARLEY_PRECOMPILE_HEADERS AND NOT PARLEY_SANITIZER STREQUAL "thread")
  set(preset release)
  if(PARLEY_SANITIZER STREQUAL "address")
    set(preset asan)
  endif()
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  parley_register_test(compiler_cache_test
    COMMAND env PARLEY_PRESET=${preset} ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/compiler_cache_test.py)
endif()
