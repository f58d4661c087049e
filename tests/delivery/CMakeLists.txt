parley_test(delivery_test
  SOURCES dispatcher_test.cc model_chat.cc positions_test.cc simulation.cc simulation_test.cc
  DEPENDS parley_delivery)
