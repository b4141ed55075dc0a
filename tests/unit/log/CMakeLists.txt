# With io_uring, the log has no threads. Only the tests of RealLog use a real ring, so the others run with epoll only in the long form.
hayward_test(test_log REAL_TIME LINKS hayward_log hayward_sim hayward_ring)
hayward_add_googletest(test_log.epoll THREADS FORMS long ENVIRONMENT HAYWARD_TEST_BACKEND=epoll)
hayward_add_googletest(test_log.part_epoll THREADS FORMS quick all ENVIRONMENT HAYWARD_TEST_BACKEND=epoll GTEST_FILTER=RealLog.*)
