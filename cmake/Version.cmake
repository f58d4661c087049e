# The library parley_version, which defines base::version(). Every build derives the version again, but rewrites the
# generated files only when it has changed. A new commit therefore recompiles one small file.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

set(parley_version_folder ${PROJECT_BINARY_DIR}/version)
add_custom_target(parley_derive_version
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_LIST_DIR}/version.py
    ${PROJECT_VERSION} ${PROJECT_SOURCE_DIR} ${parley_version_folder}
  BYPRODUCTS ${parley_version_folder}/version.cc ${parley_version_folder}/version.cmake ${parley_version_folder}/changelog.gz
  COMMENT "Deriving the version"
  VERBATIM)
parley_library(parley_version SOURCES ${parley_version_folder}/version.cc)
set_target_properties(parley_version PROPERTIES UNITY_BUILD OFF)
add_dependencies(parley_version parley_derive_version)
