parley_library(parley_lab_model_checker
  SOURCES
    model_checker/bounds.cc
    model_checker/cluster_model.cc
    model_checker/core_inspection.cc
    model_checker/describe_step.cc
    model_checker/log_table.cc
    model_checker/message_pruning.cc
    model_checker/message_table.cc
    model_checker/model_checker.cc
    model_checker/model_node.cc
    model_checker/node_ids.cc
    model_checker/node_table.cc
    model_checker/safety.cc
    model_checker/search.cc
    model_checker/trace.cc
    model_checker/visited_states.cc
  DEPENDS parley_raft fmt::fmt Boost::headers)
