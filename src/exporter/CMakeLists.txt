parley_library(parley_exporter
  SOURCES chat_export.cc file_assembler.cc output_file.cc records.cc unpacked_backup.cc
  DEPENDS parley_backup parley_base)
target_link_libraries(parley_exporter PRIVATE
  parley_blobs parley_chat absl::time fmt::fmt nlohmann_json::nlohmann_json PkgConfig::sodium)
