parley_library(parley_web_push
  SOURCES contact.cc encryption.cc notification.cc request.cc response.cc subscription.cc url.cc vapid.cc
  DEPENDS parley_base parley_tls parley_outbound nlohmann_json::nlohmann_json fmt::fmt)
