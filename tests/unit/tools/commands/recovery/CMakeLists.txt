hayward_test(test_recovery_tools LINKS hayward_recovery hayward_server hayward_sim)
target_link_options(test_recovery_tools PRIVATE -Wl,--wrap=fsync)  # see power_cuts.h
