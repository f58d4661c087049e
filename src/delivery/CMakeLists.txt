parley_library(parley_delivery
  SOURCES attempt_scheduler.cc dispatcher.cc positions.cc retry_queue.cc
  DEPENDS parley_base parley_chat)
