parley_library(parley_base
  SOURCES
    crc32c.cc ensure.cc error.cc hex.cc membership_record.cc request_id.cc request_too_large.cc
    net/address.cc net/blocking_socket.cc net/grpc_dns_resolver.cc net/host_resolver.cc net/ip_network.cc
    net/listen_address.cc net/tcp_connect.cc net/unix_socket.cc net/web_address.cc
    os/atomic_file.cc os/read_file.cc os/standard_descriptors.cc os/temporary_folder.cc os/unnamed_file.cc
    text/closest_name.cc text/count_with_noun.cc text/format_size.cc text/normalize_text.cc
    text/percent_encoding.cc text/prometheus_text.cc text/terminal_escaping.cc text/trim_and_split.cc
    threads/parker.cc)
target_link_libraries(parley_base PRIVATE fmt::fmt)

# Base64 is a library of its own, because src/raft must also build in projects that do not have libsodium.
if(TARGET PkgConfig::sodium)
  parley_library(parley_base64 SOURCES base64.cc)
  target_link_libraries(parley_base64 PRIVATE PkgConfig::sodium)
endif()

# Time zones are a library of their own, because src/raft must also build in projects that do not have Abseil.
if(TARGET absl::time)
  parley_library(parley_time_zone SOURCES time_zone.cc)
  target_link_libraries(parley_time_zone PRIVATE absl::time)
endif()
