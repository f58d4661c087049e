parley_library(parley_lab_net
  SOURCES
    net/cluster_discovery.cc
    net/data_folder.cc
    net/line_connection.cc
    net/request_listener.cc
    net/server_link.cc
    net/server_list.cc
    net/tcp_client.cc
    net/tcp_environment.cc
    net/tcp_server.cc
    net/wire_format.cc
  DEPENDS parley_base SQLiteCpp SQLite3::SQLite3 Boost::headers fmt::fmt nlohmann_json::nlohmann_json)

parley_program(parley-lab
  SOURCES
    main.cc
    commands/chat_operations.cc
    commands/chat_session.cc
    commands/check_raft_command.cc
    commands/client_command.cc
    commands/common_options.cc
    commands/compare_command.cc
    commands/console.cc
    commands/output_file.cc
    commands/page_command.cc
    commands/replay_command.cc
    commands/search_command.cc
    commands/serve_command.cc
  DEPENDS parley_args parley_version parley_lab_model_checker parley_lab_net parley_lab_page parley_lab_protocols
    parley_lab_simulation)
