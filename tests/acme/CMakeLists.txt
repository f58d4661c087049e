parley_library(acme_fake_server SOURCES fake_server.cc DEPENDS parley_acme PkgConfig::sodium)
target_include_directories(acme_fake_server PUBLIC ${PROJECT_SOURCE_DIR})

parley_test(acme_test SOURCES acme_test.cc DEPENDS acme_fake_server)
