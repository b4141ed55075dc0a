find_package(simdjson REQUIRED)
hayward_test(test_history LINKS hayward_history hayward_server simdjson::simdjson)
