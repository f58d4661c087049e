# The file store's tests are a program of their own, so that a failing seed of the simulation can be replayed alone.
parley_test(file_store_test
  SOURCES file_store/file_move_test.cc file_store/file_store_parts_test.cc
  DEPENDS parley_operations_file_store)
