parley_test(blobs_test
  SOURCES simulated_blob_cluster.cc blob_service_test.cc random_faults_test.cc write_queue_test.cc
  DEPENDS parley_allocator parley_blobs parley_sim_disk parley_sim_scheduler)
