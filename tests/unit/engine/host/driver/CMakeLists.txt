hayward_test(test_driver THREADS LINKS hayward_driver)
