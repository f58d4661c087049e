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
  SOURCES
    codec.cc
    config.cc
    durability.cc
    log.cc
    membership.cc
    progress.cc
    quorum.cc
    read_index.cc
    diagnostics/describe.cc
    diagnostics/invariants.cc
    internal/core.cc
    internal/core_state.cc
    internal/core_state_hash.cc
    internal/election_and_pre_vote.cc
    internal/follower.cc
    internal/leader.cc
    internal/leader_sending.cc
    internal/leadership_transfer.cc
    internal/linearizable_reads.cc
    policy/committed_positions.cc
    policy/disk_latency_comparison.cc
    policy/durable_positions.cc
    policy/leader_eligibility.cc
    policy/membership_policy.cc
    policy/ranked_campaign.cc
    policy/step_down_procedure.cc
  DEPENDS parley_base fmt::fmt)
