parley_test(args_test SOURCES command_line_test.cc DEPENDS parley_args parley_cli)
