parley_test(web_push_test
  SOURCES encryption_test.cc notification_test.cc request_test.cc response_test.cc subscription_test.cc vapid_test.cc
  DEPENDS parley_web_push)
