parley_test(args_test
  SOURCES command_line_test.cc program_test.cc released_parleyd_test.cc value_parsers_test.cc
  DEPENDS parley_args parley_parleyd)
