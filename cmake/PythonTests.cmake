# Registers the stages tidy and interop with CTest. The markers in setup.cfg say which Python tests are in which form.
hayward_add_test(house_rules LABELS tidy all long COMMAND ${HAYWARD_PYTHON} tests/tidy/tidy.py)
hayward_add_test(linters LABELS tidy all long COMMAND ${HAYWARD_PYTHON} tests/tidy/linters.py)
hayward_add_test(clang-tidy LABELS unit all long COMMAND ${HAYWARD_PYTHON} tests/tidy/linters.py --clang-tidy "${PROJECT_BINARY_DIR}"
  ENVIRONMENT GLIBC_TUNABLES=glibc.malloc.hugetlb=1 PROPERTIES PROCESSORS 2)  # it is faster with huge pages

# Tests with Kafka mostly wait, so tools/test.sh gives them six slots on two cores. An ordinary test takes two, and a busy one three.
function(hayward_add_interop name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "FORMS;MODULE;PROPERTIES")
  hayward_add_test(${name} LABELS interop ${arg_FORMS} COMMAND ${HAYWARD_PYTHON} -m ${arg_MODULE} --junitxml=<REPORT>
    ENVIRONMENT "HAYWARD_BUILD=${PROJECT_BINARY_DIR}" PROPERTIES PROCESSORS 2 ${arg_PROPERTIES})
endfunction()

set(pytest pytest -q -rs --color=no -p no:cacheprovider)
set(folders tests/compatibility tests/conformance tests/interop tests/differential tests/runner)
set(parallel -n auto --dist loadfile)
hayward_add_interop(pytest.quick FORMS quick MODULE ${pytest} ${parallel} -m quick ${folders})
# pytest-xdist would begin with the files that have the most cases, and so end with the drill. tests/conftest.py has a better order.
# Unlike an option, the variable also reaches the tests that run pytest themselves.
hayward_add_interop(pytest.all FORMS all MODULE ${pytest} ${parallel} --no-loadscope-reorder --durations=20 ${folders}
  PROPERTIES TIMEOUT 7200 ENVIRONMENT_MODIFICATION "PYTEST_ADDOPTS=string_append: -m 'not slow'")
hayward_add_interop(pytest.chosen MODULE ${pytest} --continue-on-collection-errors "--chosen=${PROJECT_BINARY_DIR}/chosen-tests.json" tests
  PROPERTIES TIMEOUT 43200)
hayward_add_interop(tests/soak/test_soak.py FORMS all long MODULE ${pytest} -n 2 tests/soak)
hayward_add_interop(kafka_suite FORMS all long MODULE tests.kafka_suite)

# The long form is run in several sittings, and a stopped test begins anew. So each file is a test of its own. A case of these two
# files takes up to half an hour, so they have a shard for each.
set(shards_of_test_network 17)
set(shards_of_test_kubelet 6)
list(TRANSFORM folders REPLACE ".+" "${PROJECT_SOURCE_DIR}/\\0/test_*.py" OUTPUT_VARIABLE patterns)
file(GLOB_RECURSE files RELATIVE "${PROJECT_SOURCE_DIR}" ${patterns})
foreach(file ${files})
  get_filename_component(stem ${file} NAME_WE)
  file(STRINGS "${PROJECT_SOURCE_DIR}/${file}" marks REGEX "mark\\.alone")
  string(COMPARE NOTEQUAL "${marks}" "" is_alone)
  if(NOT DEFINED shards_of_${stem})
    hayward_add_interop(${file} FORMS long MODULE ${pytest} ${file} PROPERTIES RUN_SERIAL ${is_alone} TIMEOUT 43200)
    continue()
  endif()
  foreach(shard RANGE 1 ${shards_of_${stem}})
    hayward_add_interop(${file}.${shard} FORMS long MODULE ${pytest} --shard ${shard}/${shards_of_${stem}} ${file}
      PROPERTIES RUN_SERIAL ${is_alone} PROCESSORS 3 SKIP_RETURN_CODE 5)
  endforeach()
endforeach()

# Beside a second class, a producer can be too slow to exceed its quota.
file(STRINGS kafka_suite/all.txt classes REGEX "^[^#]")
list(TRANSFORM classes REPLACE ".*\\." "")
foreach(class ${classes})
  string(REGEX MATCH "QuotaTest$" quota ${class})
  string(COMPARE NOTEQUAL "${quota}" "" is_alone)
  hayward_add_interop(kafka_suite.${class} FORMS long MODULE tests.kafka_suite ${class} --output "${PROJECT_BINARY_DIR}/kafka-suite/${class}"
    PROPERTIES RUN_SERIAL ${is_alone} PROCESSORS 3 DEPENDS kafka_suite)
endforeach()
