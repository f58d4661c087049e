parley_test(lab_protocols_test
  SOURCES
    protocols/bully_test.cc
    protocols/chat_test.cc
    protocols/every_protocol_test.cc
    protocols/raft_adapter_test.cc
    protocols/scripted_cluster.cc
    protocols/write_to_all_test.cc
  DEPENDS parley_lab_protocols)
