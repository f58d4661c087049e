parley_library(parley_test_mutator SOURCES mutator.cc DEPENDS parley_proto)
target_include_directories(parley_test_mutator PUBLIC ${PROJECT_SOURCE_DIR})

# In most suites, every program that the suite starts preloads this library, including shells and other tools.
# --as-needed drops its dependency on the C++ runtime, which would slow down the start of each program.
parley_preload(cheap_password_preload DEPENDS ${CMAKE_DL_LIBS})
target_link_options(parley_cheap_password_preload PRIVATE LINKER:--as-needed)
