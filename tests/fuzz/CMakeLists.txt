# `./dev soak fuzz` builds this program with the CMake preset "fuzz".
add_executable(parsers_fuzz EXCLUDE_FROM_ALL
  backup_repository_fuzz.cc command_line_fuzz.cc delivery_fuzz.cc gateway_fuzz.cc identity_fuzz.cc importer_fuzz.cc
  parsers_fuzz.cc records_fuzz.cc web_push_fuzz.cc webhooks_fuzz.cc)
target_link_libraries(parsers_fuzz PRIVATE
  parley_cli parley_delivery parley_gateway parley_identity parley_importer parley_lab_net parley_lab_simulation
  parley_operations_backups parley_operations_file_store parley_operations_integrations
  parley_operations_public_certificate parley_parleyd parley_web_push parley_webhooks)
target_include_directories(parsers_fuzz PRIVATE ${PROJECT_SOURCE_DIR})
target_link_options(parsers_fuzz PRIVATE -fsanitize=fuzzer)
