parley_python_suite(login_suite.py DEPENDS parley parleyd parley_fault_preload IMPORTS_FROM operating TIMEOUT 300)
