hayward_test(test_login LINKS hayward_login)
