# Python suites that use the programs of this build as an operator would. The folder soak has the longer runs, which
# share the fixtures of this folder.
set(suites
  acme_suite activity_suite background_tasks_suite backup_suite ca_rotation_suite certificates_suite
  file_membership_suite files_suite hooks_suite membership_suite monitoring_suite people_suite push_suite
  rooms_suite safeguards_suite scheduled_backup_suite setup_suite starvation_suite tls_suite tutorial_suite
  version_suite watchers_suite)
if(TARGET parley_installed)
  list(APPEND suites package_suite)
endif()
foreach(suite IN LISTS suites)
  parley_python_suite(${suite}.py DEPENDS parley parleyd TIMEOUT 400)
endforeach()
if(TARGET parley_installed)
  add_dependencies(package_suite parley_installed)
  parley_use_real_password_cost(package_suite)  # The suite runs the package exactly as an operator would.
endif()
# files_suite and starvation_suite have limits on memory and CPU time that include hashing. people_suite needs slow
# hashing to make failed logins overlap. tutorial_suite runs the commands exactly as a reader would.
parley_use_real_password_cost(files_suite people_suite starvation_suite tutorial_suite)
add_dependencies(hooks_suite web_packages)
add_dependencies(push_suite web_packages)
add_dependencies(watchers_suite watch_clients)
if(PARLEY_SANITIZER STREQUAL "")
  add_dependencies(watchers_suite parley_count_preload)
endif()

function(register_watch_failover_test name label)
  parley_register_test(${name} LABELS ${label} TIMEOUT 200
    COMMAND ${CMAKE_COMMAND} -E env PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}
      /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/watchers/failover_suite.py Failover.test_${name})
  add_dependencies(tests_${label} parley parleyd watch_clients)
endfunction()
register_watch_failover_test(watchers_resume_elsewhere process)
register_watch_failover_test(watchers_of_the_leader_resume_elsewhere long)

add_subdirectory(preloads)
add_dependencies(tls_suite parley_exit_preload parley_stalled_unlink_preload)

parley_python_suite(erasure/purge_suite.py
  DEPENDS parley parleyd parley_fault_preload IMPORTS_FROM operating TIMEOUT 400)
parley_python_suite(health/doctor_suite.py DEPENDS parley parleyd IMPORTS_FROM operating TIMEOUT 400)
parley_python_suite(health/health_suite.py DEPENDS parley parleyd IMPORTS_FROM operating TIMEOUT 400)
parley_python_suite(file_store/file_store_suite.py DEPENDS parley parleyd IMPORTS_FROM operating TIMEOUT 400)
if(PARLEY_SANITIZER STREQUAL "")
  parley_python_suite(erasure/erasure_suite.py
    DEPENDS parley parleyd parley_fault_preload IMPORTS_FROM operating TIMEOUT 400)
  parley_python_suite(snapshots/snapshot_cost_suite.py
    DEPENDS parley parleyd parley_count_preload IMPORTS_FROM operating TIMEOUT 400)
endif()
