find_package(simdjson REQUIRED)
hayward_test(test_inspect LINKS hayward_inspect simdjson::simdjson)
