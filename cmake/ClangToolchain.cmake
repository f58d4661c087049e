# The toolchain of the presets that need Clang: the sanitized builds, the fuzzers, and the build that clang-tidy reads.
# Clang uses the C++ library of the g++ on the PATH, so that all presets compile against the same library.
set(CMAKE_CXX_COMPILER clang++-22)

execute_process(COMMAND g++ -print-libgcc-file-name
  OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH "${libgcc}" libgcc)
cmake_path(GET libgcc PARENT_PATH gcc_folder)
set(CMAKE_CXX_FLAGS_INIT "\"--gcc-install-dir=${gcc_folder}\"")
