hayward_test(test_config LINKS hayward_format)
