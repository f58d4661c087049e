cmake_minimum_required(VERSION 4.4)
# The release series. cmake/version.py appends the commit's time and hash (docs/releases.md).
project(parley VERSION 0.7 LANGUAGES CXX)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Parley needs GCC 16 or newer, but ${CMAKE_CXX_COMPILER} is GCC ${CMAKE_CXX_COMPILER_VERSION}.")
endif()

# GCC first collects garbage when its heap reaches twice this size (in KiB), so at about 2 GB. That saves 6 to 12% of a
# large translation unit's compile time, for about 0.3 GB more memory at the peak. The generated code stays the same.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  string(APPEND CMAKE_CXX_FLAGS " --param=ggc-min-heapsize=1048576")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # Parley has no modules, and CMake leaves scanned files out of unity builds.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_LINK_DEPENDS_NO_SHARED ON)

option(BUILD_TESTING "Also build the tests and benchmarks" ON)
option(PARLEY_PRECOMPILE_HEADERS "Use precompiled headers (needs Ninja and ccache)" OFF)

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
# Module mode, because Debian has no CMake config for protobuf. gRPC's config needs these targets.
find_package(Protobuf REQUIRED)
find_package(gRPC CONFIG REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(ZLIB REQUIRED)
find_package(SQLite3 REQUIRED)
# Debian's SQLiteCpp uses the deprecated name SQLite::SQLite3. Clear the deprecation, so that CMake does not warn.
set_property(TARGET SQLite::SQLite3 PROPERTY DEPRECATION)
find_package(SQLiteCpp REQUIRED)
# Debian's SQLiteCpp uses uint32_t without including <cstdint>. The precompiled headers include that file anyway, and
# GCC cannot use them after another -include.
if(NOT PARLEY_PRECOMPILE_HEADERS)
  target_compile_options(SQLiteCpp INTERFACE "SHELL:-include cstdint")
endif()
find_package(Boost 1.81 CONFIG REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(nlohmann_json 3 REQUIRED)
pkg_check_modules(sodium REQUIRED IMPORTED_TARGET GLOBAL libsodium)
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET GLOBAL libnghttp2)
pkg_check_modules(curl REQUIRED IMPORTED_TARGET GLOBAL libcurl)
pkg_check_modules(idn2 REQUIRED IMPORTED_TARGET GLOBAL libidn2)
pkg_check_modules(pugixml REQUIRED IMPORTED_TARGET GLOBAL pugixml)
pkg_check_modules(qrencode REQUIRED IMPORTED_TARGET GLOBAL libqrencode)
pkg_check_modules(utf8proc REQUIRED IMPORTED_TARGET GLOBAL libutf8proc)
pkg_check_modules(cbor REQUIRED IMPORTED_TARGET GLOBAL libcbor)
pkg_check_modules(oath REQUIRED IMPORTED_TARGET GLOBAL liboath)
pkg_check_modules(zip REQUIRED IMPORTED_TARGET GLOBAL libzip)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET GLOBAL libzstd)
pkg_check_modules(systemd REQUIRED IMPORTED_TARGET GLOBAL libsystemd)
pkg_check_modules(readline REQUIRED IMPORTED_TARGET GLOBAL readline)
# Readline's feature macros add nothing to _GNU_SOURCE, which C++ always defines, and conflict with precompiled headers.
set_property(TARGET PkgConfig::readline PROPERTY INTERFACE_COMPILE_OPTIONS "")
find_library(zxcvbn_library zxcvbn REQUIRED)
# The pkg-config file of cjose requires the development package of Jansson, which its headers do not need.
find_library(cjose_library cjose REQUIRED)

# Programs that depend on parley_allocator use tcmalloc, for speed. jemalloc and mimalloc are as fast, but they hang
# under libfaketime. Sanitizer builds use the sanitizer's own allocator.
add_library(parley_allocator INTERFACE)
if(NOT PARLEY_SANITIZER)
  pkg_check_modules(tcmalloc REQUIRED IMPORTED_TARGET GLOBAL libtcmalloc_minimal)
  target_link_libraries(parley_allocator INTERFACE PkgConfig::tcmalloc)
endif()

include(cmake/Parley.cmake)
include(cmake/Version.cmake)
enable_testing()

# Adds the folder of every CMakeLists.txt that matches the patterns, so a new layer or test folder needs no entry here.
function(parley_add_folders)
  file(GLOB parts CONFIGURE_DEPENDS ${ARGN})
  foreach(part IN LISTS parts)
    cmake_path(GET part PARENT_PATH folder)
    add_subdirectory(${folder})
  endforeach()
endfunction()

parley_add_folders(proto/CMakeLists.txt src/*/CMakeLists.txt)
if(PARLEY_SANITIZER STREQUAL "")
  parley_add_folders(packaging/CMakeLists.txt)
endif()
if(BUILD_TESTING)
  find_package(GTest REQUIRED)
  find_package(rapidcheck REQUIRED)
  # Debian's RapidCheck uses the deprecated std::aligned_storage, which Clang reports even in a system header.
  target_compile_options(rapidcheck INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)
  find_package(benchmark REQUIRED)
  # The macro BENCHMARK expands to __COUNTER__, which Clang reports as a language extension.
  target_compile_options(benchmark::benchmark INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>)
  parley_add_folders(bench/CMakeLists.txt)
  # By default, tests are not optimized. They mostly wait, and optimizing them took a third of the build time.
  add_compile_options(-O0)
  # In the release build, nothing prints a test's stack, so line tables would only slow down compiling and linking.
  if(CMAKE_CXX_FLAGS_PARLEY MATCHES "-O2")
    add_compile_options(-g0)
  endif()
  parley_add_folders(tests/*/CMakeLists.txt)
  set_property(DIRECTORY PROPERTY COMPILE_OPTIONS "") # The options above must not apply to the precompiled headers.
endif()

if(PARLEY_PRECOMPILE_HEADERS)
  include(cmake/PrecompiledHeaders.cmake)
endif()
