hayward_test(test_ring LINKS hayward_ring hayward_sim)
