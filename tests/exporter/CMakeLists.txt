parley_python_suite(export_suite.py DEPENDS parley parleyd IMPORTS_FROM operating TIMEOUT 200)
