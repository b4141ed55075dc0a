# Simulates one controller with its shards and model brokers. An oracle checks each heartbeat and each lease.
hayward_test(test_sim_broker_life LINKS hayward_sim_cluster)
