hayward_test(test_http LINKS hayward_http)
