parley_library(parley_delivery
  SOURCES dispatcher.cc positions.cc receiver_queue.cc
  DEPENDS parley_base parley_chat)
