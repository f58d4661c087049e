parley_library(parley_lab_protocols
  SOURCES
    chat/chat_store.cc
    chat/password_hash.cc
    chat/request_json.cc
    chat/request_validation.cc
    chat/requests.cc
    chat/typed_json.cc
    protocols/bully.cc
    protocols/raft_client.cc
    protocols/raft_messages.cc
    protocols/raft_replica.cc
    protocols/raft_storage.cc
    protocols/registry.cc
    protocols/write_to_all.cc
  DEPENDS parley_base parley_raft SQLiteCpp SQLite3::SQLite3 fmt::fmt Boost::headers nlohmann_json::nlohmann_json
    PkgConfig::sodium PkgConfig::utf8proc)
