# Simulates a quorum without brokers, with random faults and with drills.
hayward_test(test_sim_quorum LINKS hayward_sim_cluster)
