# Precompiles the headers in cmake/precompiled, and assigns them to targets by the rules below. Include this file after
# all targets are defined.
#
# CMake's target_precompile_headers is not used, because its files contain absolute paths and modification times, so
# clones could not share the compiler cache. Here, clones share the object files:
#
# - ccache stores the precompiled headers too (see compile_header.sh). GCC's are valid in every clone. Clang's contain
#   the absolute paths of their source headers, so they are reused only in the same build folder. Clang 22 writes those
#   paths even with --relocatable-pch.
# - ccache does not notice that a source file uses a precompiled header. GCC finds that header through an include
#   folder, and Clang through options of the form -Xclang=…, which ccache passes on without interpreting them. Both
#   preprocessors read the header's source instead, so the cache key covers the same text as without precompiling.
#   check_header_is_current.sh stops the build if that source has changed since it was precompiled.

# The libraries whose macros and include folders each header needs.
set(parley_standard_libraries fmt::fmt)
set(parley_chat_libraries fmt::fmt SQLiteCpp)
set(parley_node_libraries fmt::fmt spdlog::spdlog)
set(parley_server_libraries fmt::fmt spdlog::spdlog parley_proto)
set(parley_client_libraries fmt::fmt parley_proto_grpc)
set(parley_lab_libraries fmt::fmt)
set(parley_test_libraries fmt::fmt GTest::gmock)
set(parley_node_test_libraries ${parley_node_libraries} GTest::gmock)
set(parley_server_test_libraries ${parley_server_libraries} GTest::gmock)
set(parley_client_test_libraries ${parley_client_libraries} GTest::gmock)

# Each rule is PATTERN=HEADER. The first pattern that matches a target's FOLDER:NAME chooses its header.
set(parley_header_rules
  # The first rules are exceptions to the rules for folders. Their targets are generated, tiny or compiled with other
  # options, or lack a library that their folder's header needs.
  "^proto:|:(peers_etcd_proto|parley_version|parley_.*_preload)$=none"
  ":(parley_launcher|parley_sim_disk|parley_lab_model_checker|wal_bench|raft_bench|bench_http2_client)$=standard"
  ":(parley_chat_text|parley_sim_scheduler)$=standard"
  ":(parley_cli_runner|parley_http_connection|parley_test_mutator|raft_example_test|lab_plant_.*|lab_unpatched_.*)$=test"
  ":parley_cli_cluster_test$=server_test"
  "^src/chat:|:chat_bench$=chat"
  "^src/(service|gateway):|:(parleyd|watch_clients)$=server"
  "^src/(node|operations|sim|parleyd):=node"
  "^(src/(client|cli|load)|bench.*):=client"
  "^src/lab:=lab"
  "^src/=standard"
  "^tests/(chat|node|operations|sim):=node_test"
  "^tests/(service|gateway|fuzz):=server_test"
  "^tests/(client|cli|load|process|soak):=client_test"
  "^tests/=test")

set(parley_system_headers_checksum ${PROJECT_BINARY_DIR}/system_headers.checksum)
add_custom_target(parley_checksum_system_headers
  COMMAND bash ${CMAKE_CURRENT_LIST_DIR}/checksum_system_headers.sh ${parley_system_headers_checksum}
    ${CMAKE_CXX_COMPILER} ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES}
  BYPRODUCTS ${parley_system_headers_checksum}
  COMMENT "Checking for changed system headers"
  VERBATIM)

# Sets `result` to the compiler launcher for a command that creates or uses the precompiled header `output`. On a cache
# miss, ccache runs the compiler through check_header_is_current.sh. CCACHE_PATH names the folder of that script.
function(parley_checking_launcher result output)
  set(${result} env PARLEY_PRECOMPILED_HEADER=${output} CCACHE_PATH=${PROJECT_SOURCE_DIR}/cmake
    CCACHE_PREFIX=check_header_is_current.sh ${CMAKE_CXX_COMPILER_LAUNCHER} PARENT_SCOPE)
endfunction()

# Defines the target `name`, which precompiles cmake/precompiled/`header`.h with `options` into the file `output`.
function(parley_precompile_header name header options output)
  set(source ${PROJECT_SOURCE_DIR}/cmake/precompiled/${header}.h)
  set_source_files_properties(${source} PROPERTIES LANGUAGE CXX OBJECT_DEPENDS ${parley_system_headers_checksum})
  add_library(${name}_object OBJECT EXCLUDE_FROM_ALL ${source})
  target_link_libraries(${name}_object PRIVATE parley_options ${parley_${header}_libraries})
  target_include_directories(${name}_object PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(${name}_object PRIVATE -xc++-header -pthread ${options})
  parley_checking_launcher(launcher ${output})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # -fno-pch-timestamp leaves out modification times, so that a cached precompiled header stays valid after git has
    # rewritten its source headers with the same content.
    target_compile_options(${name}_object PRIVATE -fpch-instantiate-templates "SHELL:-Xclang -fno-pch-timestamp")
    # ccache adds the namespace to the cache key, so each build folder gets a precompiled header of its own.
    list(PREPEND launcher env CCACHE_NAMESPACE=${PROJECT_BINARY_DIR})
  else()
    # GCC finds a precompiled header only under the name of its source with the suffix .gch.
    cmake_path(GET output PARENT_PATH folder)
    file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/${folder})
    file(CREATE_LINK ${header}.h.o ${PROJECT_BINARY_DIR}/${folder}/${header}.h.gch SYMBOLIC)
  endif()
  if(header MATCHES "^server")
    target_compile_definitions(${name}_object PRIVATE BOOST_ASIO_NO_DEPRECATED)
  endif()
  set_target_properties(${name}_object PROPERTIES
    UNITY_BUILD OFF CXX_COMPILER_LAUNCHER "${PROJECT_SOURCE_DIR}/cmake/compile_header.sh;${output};${launcher};--")
  # The custom target makes Ninja finish the header before it compiles the sources that use the header. A dependency on
  # the object library alone would not make Ninja wait.
  add_custom_target(${name})
  add_dependencies(${name} ${name}_object)
endfunction()

function(parley_use_header target header)
  # The compilers need one precompiled header for optimized code, and another for unoptimized code.
  get_target_property(target_options ${target} COMPILE_OPTIONS)
  set(name precompiled_${header})
  set(options "")
  if("-O0" IN_LIST target_options)
    string(APPEND name _unoptimized)
    set(options -O0)
  endif()
  # The path is relative to the build folder, so that it is the same in every clone.
  set(output CMakeFiles/${name}_object.dir/cmake/precompiled/${header}.h.o)
  if(NOT TARGET ${name})
    parley_precompile_header(${name} ${header} "${options}" ${output})
  endif()

  add_dependencies(${target} ${name})
  target_compile_options(${target} PRIVATE -pthread)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    target_compile_options(${target} PRIVATE -Xclang=-include-pch -Xclang=${output})
  else()
    # Without -Winvalid-pch, GCC would silently read the source of a precompiled header that it cannot use.
    # -fpch-deps lists the headers inside the precompiled header as dependencies of the object file.
    target_compile_options(${target} PRIVATE -iquoteCMakeFiles/${name}_object.dir
      "SHELL:-include cmake/precompiled/${header}.h" -Winvalid-pch -fpch-deps)
  endif()
  parley_checking_launcher(launcher ${output})
  set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "${launcher}")
  target_compile_definitions(${target} PRIVATE $<TARGET_PROPERTY:${name}_object,COMPILE_DEFINITIONS>)
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  foreach(library IN LISTS parley_${header}_libraries)
    target_include_directories(${target} SYSTEM PRIVATE $<TARGET_PROPERTY:${library},INTERFACE_INCLUDE_DIRECTORIES>)
    target_compile_options(${target} PRIVATE $<TARGET_PROPERTY:${library},INTERFACE_COMPILE_OPTIONS>)
  endforeach()
endfunction()

function(parley_choose_header result folder target)
  set(${result} none PARENT_SCOPE)
  foreach(rule IN LISTS parley_header_rules)
    string(REPLACE "=" ";" rule "${rule}")
    list(POP_FRONT rule pattern header)
    if("${folder}:${target}" MATCHES "${pattern}")
      set(${result} ${header} PARENT_SCOPE)
      return()
    endif()
  endforeach()
endfunction()

# Assigns headers to the targets of all folders below `parent`.
function(parley_use_headers_below parent)
  get_property(paths DIRECTORY ${parent} PROPERTY SUBDIRECTORIES)
  foreach(path IN LISTS paths)
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE folder)
    get_property(targets DIRECTORY ${path} PROPERTY BUILDSYSTEM_TARGETS)
    foreach(target IN LISTS targets)
      get_target_property(type ${target} TYPE)
      parley_choose_header(header ${folder} ${target})
      if(NOT type MATCHES "UTILITY|INTERFACE_LIBRARY" AND NOT header STREQUAL "none")
        parley_use_header(${target} ${header})
      endif()
    endforeach()
    parley_use_headers_below(${path})
  endforeach()
endfunction()

parley_use_headers_below(${PROJECT_SOURCE_DIR})
