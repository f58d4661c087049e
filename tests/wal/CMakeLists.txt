parley_test(wal_log_test SOURCES log_test.cc DEPENDS parley_wal parley_sim_disk)
parley_test(wal_file_system_test SOURCES file_system_test.cc DEPENDS parley_wal)
# These tests are slow under ThreadSanitizer, and have almost no concurrency for it to check.
if(NOT PARLEY_SANITIZER STREQUAL "thread")
  parley_test(wal_damage_test SOURCES damage_test.cc DEPENDS parley_wal parley_sim_disk)
  parley_test(wal_crash_test SOURCES crash_test.cc DEPENDS parley_wal parley_sim_disk)
  parley_test(wal_model_test SOURCES model_test.cc DEPENDS parley_wal parley_sim_disk)
endif()
