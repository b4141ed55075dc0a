hayward_test(test_client LINKS hayward_client)
