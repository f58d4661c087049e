# Python suites that run parley-lab as real processes.
foreach(subject classroom commands failure network operations restart)
  parley_python_suite(lab_${subject}_suite.py DEPENDS parley-lab TIMEOUT 200)
endforeach()
