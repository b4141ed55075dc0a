hayward_test(test_oauth THREADS LINKS hayward_oauth)
