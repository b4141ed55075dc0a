hayward_test(test_load LINKS hayward_load hayward_sim)
