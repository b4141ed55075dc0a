hayward_library(hayward_sim LINKS hayward_ring)
