# Checks that src/raft works as a standalone library. The script builds a copy that has no other layer than
# src/base, and runs the golden scripts and the example.
# Usage: cmake -DROOT=... -DFOLDER=... -DCOMPILER=... -P library_test.cmake
#
# Copying preserves modification times, so only changed files are rebuilt.
file(REMOVE_RECURSE ${FOLDER}/copy)
file(COPY ${ROOT}/cmake DESTINATION ${FOLDER}/copy)
file(COPY ${ROOT}/src/base ${ROOT}/src/raft DESTINATION ${FOLDER}/copy/src)
file(COPY ${ROOT}/tests/raft DESTINATION ${FOLDER}/copy/tests)

set(launcher "")
find_program(ccache ccache)
if(ccache)
  set(launcher -DCMAKE_CXX_COMPILER_LAUNCHER=${ccache})
  # With these settings, clones in different folders share their cached results.
  set(ENV{CCACHE_BASEDIR} ${FOLDER})
  set(ENV{CCACHE_NOHASHDIR} 1)
endif()
set(targets raft_script_test raft_example_test)
execute_process(COMMAND ${CMAKE_COMMAND} -S ${FOLDER}/copy/src/raft -B ${FOLDER}/build -G Ninja ${launcher}
  -DCMAKE_CXX_COMPILER=${COMPILER} -DCMAKE_BUILD_TYPE=Debug -DCMAKE_UNITY_BUILD=ON COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${CMAKE_COMMAND} --build ${FOLDER}/build --target ${targets} COMMAND_ERROR_IS_FATAL ANY)
list(JOIN targets "|" pattern)
execute_process(COMMAND ${CMAKE_CTEST_COMMAND} --test-dir ${FOLDER}/build --output-on-failure --no-tests=error
  -R "^(${pattern})$" COMMAND_ERROR_IS_FATAL ANY)
