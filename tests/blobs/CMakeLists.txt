parley_test(blobs_test SOURCES simulated_cluster.cc keeper_test.cc simulation_test.cc DEPENDS parley_blobs parley_sim_shipped)
