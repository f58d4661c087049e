# Checks that src/raft works as a standalone library. The script builds a copy whose only layers are src/raft
# and src/base, and runs the golden scripts and the example. It then compiles the example in another project.
# Usage: cmake -DROOT=... -DFOLDER=... -DCOMPILER=... -P library_test.cmake
#
# Copying preserves modification times, so only changed files are rebuilt.
file(REMOVE_RECURSE ${FOLDER}/cmake ${FOLDER}/src ${FOLDER}/tests)
file(COPY ${ROOT}/cmake DESTINATION ${FOLDER})
file(COPY ${ROOT}/src/base ${ROOT}/src/raft DESTINATION ${FOLDER}/src)
file(COPY ${ROOT}/tests/raft DESTINATION ${FOLDER}/tests)

set(launcher "")
find_program(ccache ccache)
if(ccache)
  set(launcher -DCMAKE_CXX_COMPILER_LAUNCHER=${FOLDER}/cmake/compile.sh)
endif()
set(targets raft_script_test raft_example_test)
execute_process(COMMAND ${CMAKE_COMMAND} -S ${FOLDER}/src/raft -B ${FOLDER}/build -G Ninja ${launcher}
  -DCMAKE_CXX_COMPILER=${COMPILER} -DCMAKE_BUILD_TYPE=Debug -DCMAKE_UNITY_BUILD=ON COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${CMAKE_COMMAND} --build ${FOLDER}/build --target ${targets} COMMAND_ERROR_IS_FATAL ANY)
list(JOIN targets "|" pattern)
execute_process(COMMAND ${CMAKE_CTEST_COMMAND} --test-dir ${FOLDER}/build --output-on-failure --no-tests=error
  -R "^(${pattern})$" COMMAND_ERROR_IS_FATAL ANY)

# The other project does only what src/raft/README.md says, so parley_raft must pass on the C++ standard and the include
# paths. The example is compiled but not linked, and OPTIMIZE_DEPENDENCIES then spares a second build of the library.
file(WRITE ${FOLDER}/other_project/CMakeLists.txt [[
cmake_minimum_required(VERSION 3.25)
project(other_project LANGUAGES CXX)
add_subdirectory(../src/raft raft)
add_library(counter OBJECT ../src/raft/example/counter.cc)
target_link_libraries(counter PRIVATE parley_raft)
set_target_properties(counter PROPERTIES OPTIMIZE_DEPENDENCIES ON)
]])
execute_process(COMMAND ${CMAKE_COMMAND} -S ${FOLDER}/other_project -B ${FOLDER}/other_project/build -G Ninja ${launcher}
  -DCMAKE_CXX_COMPILER=${COMPILER} COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${CMAKE_COMMAND} --build ${FOLDER}/other_project/build --target counter COMMAND_ERROR_IS_FATAL ANY)
