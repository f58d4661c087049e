# Tests with third-party clients, against nodes of this build. The tests with clients from npm are in web/e2e-node.
foreach(suite example_bots_suite h2load_suite python_grpc_suite)
  parley_python_suite(${suite}.py DEPENDS parley parleyd web_packages TIMEOUT 300)
endforeach()
