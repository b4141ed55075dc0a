hayward_test(test_watch LINKS hayward_watch)
