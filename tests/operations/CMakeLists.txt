parley_library(operations_fake_cluster SOURCES fake_cluster.cc DEPENDS parley_operations_cluster GTest::gmock)
target_include_directories(operations_fake_cluster PUBLIC ${PROJECT_SOURCE_DIR})

# Each *.cmake file here adds the tests of one part of src/operations. It either appends them to these two lists, or
# defines a separate test program.
set(operations_test_sources "")
set(operations_test_depends operations_fake_cluster)
file(GLOB operations_test_parts CONFIGURE_DEPENDS *.cmake)
foreach(part IN LISTS operations_test_parts)
  include(${part})
endforeach()
parley_test(operations_test SOURCES ${operations_test_sources} DEPENDS ${operations_test_depends})
