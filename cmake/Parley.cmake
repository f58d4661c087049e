# The functions that declare Parley's libraries, programs and tests.
#
#   parley_library(parley_raft SOURCES core.cc DEPENDS parley_base)   a layer, as a static library
#   parley_program(parleyd SOURCES main.cc DEPENDS parley_gateway)    a program, at build/<preset>/parleyd
#   parley_test(raft_quorum_test SOURCES quorum_test.cc DEPENDS parley_raft [LABELS unit] [TIMEOUT 60])
#   parley_python_suite(login_suite.py DEPENDS parley parleyd TIMEOUT 300 [IMPORTS_FROM operating])
#
# DEPENDS may name any target: parley_*, fmt::fmt, SQLiteCpp, PkgConfig::sodium, PkgConfig::readline ...
# A test has the label unit (the default), sim or process. Its folder's name, such as raft, is a further label.
# The additional label long marks a process suite that has cases whose full names begin with "Long".
# The additional label slow keeps a unit or sim test out of plain `./dev test`.
# The target tests_<label> builds all tests with that label.

set(PARLEY_SANITIZER "" CACHE STRING "The sanitizer: address, thread, or empty for none")
# This is not PROJECT_SOURCE_DIR, because src/raft can also be built as a project of its own.
cmake_path(GET CMAKE_CURRENT_LIST_DIR PARENT_PATH parley_root)

# The programs need the compiler's own C++ library, which is newer than the one that Debian 12 installs. Find that
# library, and add its folder to the RPATH.
if(PROJECT_IS_TOP_LEVEL)
  separate_arguments(compiler_flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${compiler_flags} -print-file-name=libstdc++.so
    OUTPUT_VARIABLE parley_cxx_library OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH "${parley_cxx_library}" parley_cxx_library)
  cmake_path(GET parley_cxx_library PARENT_PATH CMAKE_BUILD_RPATH)
endif()

# The compiler options for Parley's own code. Third-party headers are included as SYSTEM, so they cause no warnings.
add_library(parley_options INTERFACE)
target_include_directories(parley_options INTERFACE ${parley_root}/src)
target_compile_definitions(parley_options INTERFACE _GLIBCXX_ASSERTIONS)
# CMAKE_CXX_STANDARD does not reach a project that uses src/raft as a library, but the headers need C++23 there too.
target_compile_features(parley_options INTERFACE cxx_std_23)
# The warnings are not imposed on projects that use src/raft as a library. They are also off for compilers older than
# version 16, with which src/raft alone can still be built.
if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 16)
  target_compile_options(parley_options INTERFACE
    -Werror -Wall -Wextra -Wpedantic -Wconversion -Wnon-virtual-dtor -Wold-style-cast
    -Woverloaded-virtual -Wimplicit-fallthrough -Wcast-align -Wcast-qual -Wunused -Wdouble-promotion -Wformat=2
    -Wextra-semi -Wundef
    # Designated initializers leave the rest to default member initializers, which is what we want.
    -Wno-missing-field-initializers
    # Debian's Abseil includes <ciso646>, which has a #warning since C++20.
    -Wno-cpp)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # GCC either lacks these warnings, or reports correct code with them. clang-tidy and Clang's builds report them.
    target_compile_options(parley_options INTERFACE -Wshadow -Wsign-conversion -Wnull-dereference
      -Wrange-loop-analysis -Wunreachable-code -Wno-missing-designated-field-initializers)
  else()
    target_compile_options(parley_options INTERFACE
      # A unity build includes the source files, so GCC treats them as headers and warns about anonymous namespaces.
      -Wno-subobject-linkage
      # The optimizer reports the unused storage of an empty std::optional or std::expected as uninitialized.
      -Wno-maybe-uninitialized)
  endif()
endif()
target_link_libraries(parley_options INTERFACE Threads::Threads)

# The sanitizers add almost a million pointers to a program's data. A position-independent program would have to
# relocate all of them at every start, and the tests start the CLI hundreds of times.
if(PARLEY_SANITIZER STREQUAL "address")
  target_link_options(parley_options INTERFACE "$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>")
endif()

# Timeouts exist only to catch hangs. A test's TIMEOUT is multiplied by this factor, which allows for a slow machine that
# runs several stages of the tests at once. The factor is larger under a sanitizer, which slows the code down further.
if(PARLEY_SANITIZER STREQUAL "")
  set(parley_timeout_factor 2)
else()
  set(parley_timeout_factor 5)
endif()

set(parley_test_environment
  "ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1:detect_leaks=1"
  "LSAN_OPTIONS=suppressions=${parley_root}/cmake/lsan.supp:print_suppressions=0"
  "UBSAN_OPTIONS=print_stacktrace=1"
  "TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1"
  # Without this, a command could find and use a Parley node that is installed on the developer's machine.
  "PARLEYD_CONFIG=/nonexistent"
  "PARLEY_SOURCE_DIR=${parley_root}"
  "PARLEY_BINARY_DIR=${PROJECT_BINARY_DIR}")

# These targets always exist, so that ./dev can name them even in a build that has no test with the label.
foreach(label unit sim process raft wal node)
  add_custom_target(tests_${label})
endforeach()

# Sanitized builds optimize only the CPU-bound layers. The other layers mostly wait for sockets, so optimizing them
# would cost more build time than it saves in the tests.
set(parley_cpu_bound_layers base raft wal blobs chat delivery node sim)
function(parley_choose_optimization name)
  cmake_path(GET CMAKE_CURRENT_SOURCE_DIR FILENAME folder)
  if(NOT PARLEY_SANITIZER STREQUAL "" AND NOT folder IN_LIST parley_cpu_bound_layers)
    target_compile_options(${name} PRIVATE -O0)
  endif()
endfunction()

function(parley_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;DEPENDS")
  if(arg_SOURCES)
    add_library(${name} STATIC ${arg_SOURCES})
    target_link_libraries(${name} PUBLIC parley_options ${arg_DEPENDS})
    parley_choose_optimization(${name})
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE parley_options ${arg_DEPENDS})
  endif()
endfunction()

function(parley_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;DEPENDS")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE parley_options ${arg_DEPENDS})
  # gRPC and Abseil add dozens of libraries that a program does not call directly. --as-needed removes them from the
  # program's direct dependencies. The dynamic linker searches the direct dependencies first, so it then finds most
  # symbols sooner, and the program starts faster.
  target_link_options(${name} PRIVATE LINKER:--as-needed)
  parley_choose_optimization(${name})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endfunction()

# Registers any command as a test, with Parley's labels, timeout and environment.
function(parley_register_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "ALONE" "TIMEOUT" "LABELS;COMMAND")
  if(NOT arg_LABELS)
    set(arg_LABELS unit)
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()
  math(EXPR timeout_s "${arg_TIMEOUT} * ${parley_timeout_factor}")
  cmake_path(GET CMAKE_CURRENT_SOURCE_DIR FILENAME folder)
  set(labels ${arg_LABELS} ${folder})
  list(REMOVE_DUPLICATES labels)
  set(environment ${parley_test_environment})
  # In the suites, nodes hash passwords cheaply (tests/support/cheap_password_preload.cc). The suites that check
  # released versions run the programs unchanged, and other suites can opt out with parley_use_real_password_cost.
  if("process" IN_LIST labels AND NOT folder STREQUAL "released")
    list(APPEND environment "LD_PRELOAD=${PROJECT_BINARY_DIR}/tests/libparley_cheap_password_preload.so")
    add_dependencies(tests_process parley_cheap_password_preload)
    if(TARGET ${name})
      add_dependencies(${name} parley_cheap_password_preload)
    endif()
  endif()
  add_test(NAME ${name} COMMAND ${arg_COMMAND})
  set_tests_properties(${name} PROPERTIES
    LABELS "${labels}" TIMEOUT ${timeout_s} ENVIRONMENT "${environment}"
    COST ${arg_TIMEOUT})  # CTest starts the tests with the longest timeouts first.
  # Process suites run in parallel, because they mostly wait. A test that measures how long a cluster is unavailable is
  # marked ALONE, and runs with no other test.
  if(arg_ALONE)
    set_tests_properties(${name} PROPERTIES RUN_SERIAL TRUE)
  endif()
  foreach(label IN LISTS labels)
    if(NOT TARGET tests_${label})
      add_custom_target(tests_${label})
    endif()
    if(TARGET ${name})
      add_dependencies(tests_${label} ${name})
    endif()
  endforeach()
endfunction()

# Registers a Python file as a process suite, which is named after the file. DEPENDS lists the targets that the suite
# needs. IMPORTS_FROM lists the folders in tests/ whose modules the suite imports, apart from its own folder. The suite
# runs with /usr/bin/python3, because only Debian's own Python finds Debian's modules.
function(parley_python_suite file)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "TIMEOUT" "DEPENDS;IMPORTS_FROM")
  cmake_path(GET file STEM name)
  add_custom_target(${name})
  add_dependencies(${name} ${arg_DEPENDS})
  set(command /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${file})
  if(arg_IMPORTS_FROM)
    list(TRANSFORM arg_IMPORTS_FROM PREPEND ${parley_root}/tests/)
    list(JOIN arg_IMPORTS_FROM ":" python_path)
    list(PREPEND command env PYTHONPATH=${python_path})
  endif()
  parley_register_test(${name} COMMAND ${command} LABELS process TIMEOUT ${arg_TIMEOUT})
endfunction()

# parley_use_real_password_cost(SUITE…): runs the suites without the library that makes password hashing cheap.
function(parley_use_real_password_cost)
  set_tests_properties(${ARGN} PROPERTIES ENVIRONMENT_MODIFICATION LD_PRELOAD=unset:)
endfunction()

# Builds a GoogleTest program and registers it as a test. Prefer adding a file to an existing program: each program
# compiles its own copy of the common templates, which adds several seconds to a full build.
#
# OWN_NETWORK runs the program in a new network namespace, which requires root. Every test that adds a network interface
# needs this option. Browser tests run at the same time, and Chromium aborts its pending requests with
# ERR_NETWORK_CHANGED whenever an IP address appears or disappears in Chromium's namespace. Only this option links the
# library parley_namespace_network, so a test that uses the library without the option fails to build.
#
# Tests are compiled without optimization. OPTIMIZED makes an exception for a program that spends so much CPU time in
# its own code that optimizing saves more time than it costs, especially under a sanitizer.
function(parley_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "ALONE;OPTIMIZED;OWN_NETWORK" "TIMEOUT" "SOURCES;DEPENDS;LABELS")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE parley_options ${arg_DEPENDS} GTest::gmock GTest::gtest GTest::gtest_main)
  target_include_directories(${name} PRIVATE ${parley_root})  # For includes of the form "tests/<folder>/<helper>.h".
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  if(arg_OPTIMIZED)
    get_property(options TARGET ${name} PROPERTY COMPILE_OPTIONS)
    list(REMOVE_ITEM options -O0)
    set_property(TARGET ${name} PROPERTY COMPILE_OPTIONS ${options})
  endif()
  # A process suite runs the programs, so building the suite builds them too.
  if("process" IN_LIST arg_LABELS)
    add_dependencies(${name} parleyd parley)
  endif()
  set(alone "")
  if(arg_ALONE)
    set(alone ALONE)
  endif()
  set(command $<TARGET_FILE:${name}>)
  if(arg_OWN_NETWORK)
    target_link_libraries(${name} PRIVATE parley_namespace_network)
    list(PREPEND command ${parley_root}/tests/support/own_network.sh)
  endif()
  parley_register_test(${name} ${alone} COMMAND ${command} LABELS ${arg_LABELS} TIMEOUT ${arg_TIMEOUT})
endfunction()

# Builds tests/libparley_NAME.so from NAME.cc, for LD_PRELOAD. The library is built without sanitizers. A sanitizer's
# runtime is linked into the program, so it still intercepts calls before they reach the library.
function(parley_preload name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "DEPENDS")
  add_library(parley_${name} SHARED ${name}.cc)
  target_link_libraries(parley_${name} PRIVATE parley_options ${arg_DEPENDS})
  target_include_directories(parley_${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(parley_${name} PRIVATE -fno-sanitize=all)
  set_target_properties(parley_${name} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
endfunction()
