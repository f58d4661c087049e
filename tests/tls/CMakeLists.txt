parley_test(tls_test SOURCES tls_test.cc DEPENDS parley_tls parley_cli_runner)
