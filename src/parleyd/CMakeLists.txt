parley_library(parley_parleyd
  SOURCES config_file.cc data_folder.cc log_lines.cc log_writer.cc options.cc process.cc settings.cc survivor.cc
    certificates.cc service_manager.cc folder_owner.cc member_probe.cc reset.cc set_aside.cc cluster_memory.cc
  DEPENDS parley_base parley_version parley_chat parley_node parley_tls parley_wal PkgConfig::systemd CLI11::CLI11 tomlplusplus::tomlplusplus spdlog::spdlog fmt::fmt)
parley_program(parleyd SOURCES main.cc DEPENDS parley_parleyd parley_gateway)
# parleyd uses tcmalloc for speed. jemalloc and mimalloc are as fast, but they hang under libfaketime.
# Sanitizer builds use the sanitizer's own allocator.
if(PARLEY_SANITIZER STREQUAL "")
  pkg_check_modules(tcmalloc REQUIRED IMPORTED_TARGET libtcmalloc_minimal)
  target_link_libraries(parleyd PRIVATE PkgConfig::tcmalloc)
endif()
