parley_library(parley_acme
  SOURCES client.cc jws.cc messages.cc times.cc
  DEPENDS parley_base parley_tls parley_outbound PkgConfig::sodium nlohmann_json::nlohmann_json protobuf::libprotobuf
    fmt::fmt)
