# A simulated log.
hayward_library(hayward_sim_core LINKS hayward_core hayward_shards hayward_driver hayward_model_broker)
