parley_test(backup_repository_test
  SOURCES parsers_test.cc repository_test.cc store_test.cc
  DEPENDS parley_backup_repository)

# This program needs the S3 server that `./dev soak s3` starts, so it is not registered with ctest.
add_executable(backup_s3_soak EXCLUDE_FROM_ALL ../operations/backup_s3_soak.cc)
target_link_libraries(backup_s3_soak PRIVATE parley_options parley_operations_backups operations_fake_cluster GTest::gtest_main)
set_target_properties(backup_s3_soak PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
