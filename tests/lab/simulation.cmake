parley_test(lab_simulation_test
  SOURCES checkers_test.cc examples_test.cc simulator_test.cc trace_file_test.cc
  DEPENDS parley_lab_simulation)
# These tests simulate thousands of runs, which would take too long under a sanitizer. The label `sim` keeps
# them out of the sanitized stages of `./dev test --all`.
parley_test(lab_experiment_test SOURCES comparison_test.cc search_test.cc DEPENDS parley_lab_simulation LABELS sim)
