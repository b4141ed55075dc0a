find_package(simdjson REQUIRED)
hayward_sanitize_only_in_long_form()
hayward_test(test_history LINKS hayward_history hayward_server simdjson::simdjson)
