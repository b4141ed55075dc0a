hayward_test(test_driver LINKS hayward_driver)
