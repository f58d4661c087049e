parley_test(health_test
  SOURCES delivery_diagnosis_test.cc diagnosis_test.cc node_probe_test.cc restart_check_test.cc task_diagnosis_test.cc
  DEPENDS parley_health parley_health_probe)
