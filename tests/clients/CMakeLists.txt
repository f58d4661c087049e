# Tests with third-party clients, against nodes of this build. The tests with clients from npm are in web/e2e-node. The
# path of Python is fixed because only Debian's own Python finds Debian's gRPC module.
foreach(suite python_grpc_suite h2load_suite example_bots_suite)
  parley_register_test(${suite} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${suite}.py
    LABELS process TIMEOUT 300)
endforeach()
add_dependencies(tests_clients parley parleyd web_packages)
