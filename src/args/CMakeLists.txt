parley_library(parley_args SOURCES command_line.cc DEPENDS parley_base fmt::fmt)
