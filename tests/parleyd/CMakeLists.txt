parley_test(parleyd_test
  SOURCES
    config_file_test.cc
    data_folder_test.cc
    logging_test.cc
    membership_recorder_test.cc
    operations_options_test.cc
    options_test.cc
    stderr_log_writer_test.cc
  DEPENDS parley_parleyd)
