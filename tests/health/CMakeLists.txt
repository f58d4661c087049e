parley_test(health_test
  SOURCES diagnosis_test.cc restart_check_test.cc task_diagnosis_test.cc
  DEPENDS parley_health)
