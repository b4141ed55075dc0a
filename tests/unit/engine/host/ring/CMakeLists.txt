hayward_test(test_ring THREADS LINKS hayward_ring hayward_sim)
