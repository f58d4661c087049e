parley_test(lab_page_test SOURCES page_routes_test.cc presentation_test.cc DEPENDS parley_lab_page)

# Fails if a diagram in the manual differs from what the program draws.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_custom_target(lab_diagrams_test)
add_dependencies(lab_diagrams_test parley-lab)
parley_register_test(lab_diagrams_test LABELS process
  COMMAND Python3::Interpreter -B ${PROJECT_SOURCE_DIR}/docs/tools/lab_diagrams.py --check ${PROJECT_BINARY_DIR})
