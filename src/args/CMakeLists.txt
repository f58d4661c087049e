parley_library(parley_args
  SOURCES command_line.cc help.cc program.cc syntax.cc value_parsers.cc
  DEPENDS parley_base fmt::fmt)
