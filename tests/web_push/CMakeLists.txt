parley_test(web_push_test
  SOURCES encryption_test.cc notification_test.cc request_test.cc response_test.cc subscription_test.cc vapid_test.cc
  DEPENDS parley_web_push)

# The push service needs a package from web/node_modules. Every test that starts the service must depend on this target.
add_custom_target(web_packages
  COMMAND ${PROJECT_SOURCE_DIR}/cmake/build_web_app.sh packages
  COMMENT "Checking the npm packages"
  VERBATIM)
parley_library(loopback_push_service
  SOURCES push_service.cc
  DEPENDS parley_launcher parley_outbound parley_tls nlohmann_json::nlohmann_json)
target_include_directories(loopback_push_service PUBLIC ${PROJECT_SOURCE_DIR})

parley_test(web_push_interop_test SOURCES interop_test.cc DEPENDS parley_web_push loopback_push_service)
add_dependencies(web_push_interop_test web_packages)
