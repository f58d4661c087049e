# This folder is both a layer of Parley and a standalone library that depends only on src/base and fmt.
# To build and test it by itself:
#   cmake -S src/raft -B build/raft && cmake --build build/raft && ctest --test-dir build/raft
# To use it in another project, call add_subdirectory(parley/src/raft) and link with parley_raft.
if(NOT COMMAND parley_library)
  cmake_minimum_required(VERSION 3.25)
  project(parley_raft LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_STANDARD_REQUIRED ON)
  set(CMAKE_CXX_EXTENSIONS OFF)
  find_package(Threads REQUIRED)
  find_package(fmt REQUIRED)
  include(../../cmake/Parley.cmake)
  add_subdirectory(../base base)
  if(PROJECT_IS_TOP_LEVEL)
    if(NOT CMAKE_BUILD_TYPE)
      set(CMAKE_BUILD_TYPE Release)
    endif()
    find_package(GTest REQUIRED)
    find_package(rapidcheck REQUIRED)
    enable_testing()
    add_subdirectory(../../tests/raft tests)
  endif()
endif()

parley_library(parley_raft
  SOURCES abdication.cc codec.cc config.cc core.cc describe.cc durability.cc election.cc fitness.cc following.cc hash.cc invariants.cc
          leading.cc log.cc machine.cc membership.cc progress.cc quorum.cc ranked_campaign.cc read_index.cc reads.cc sending.cc
          stewardship.cc stored_places.cc disk_comparison.cc
  DEPENDS parley_base fmt::fmt)
