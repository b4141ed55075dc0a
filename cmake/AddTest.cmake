# Registers tests with CTest. Each test has a label for its stage, and one for each form that runs it: quick, all or long.
# A test with the label real_time must not wait long for a core, so tools/test.sh does not lower its priority.
if(HAYWARD_SANITIZE STREQUAL "thread")
  set(HAYWARD_STAGE threads)
elseif(HAYWARD_SANITIZE)
  set(HAYWARD_STAGE sanitize)
else()
  set(HAYWARD_STAGE unit)
endif()
find_program(HAYWARD_PYTHON python3 HINTS "${PROJECT_SOURCE_DIR}/.venv/bin" NO_CACHE REQUIRED)  # see tools/install_dependencies.sh

# hayward_add_test(NAME LABELS label... COMMAND word... [ENVIRONMENT name=value...] [PROPERTIES name value...]).
# If the command needs a program of the build, NAME is that program's name, or begins with it and a dot. In the command, <REPORT>
# stands for the file of a JUnit report, from which tools/test.sh counts the cases.
function(hayward_add_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LABELS;COMMAND;ENVIRONMENT;PROPERTIES")
  string(MAKE_C_IDENTIFIER "${name}" report)
  list(TRANSFORM arg_COMMAND REPLACE "<REPORT>" "${PROJECT_BINARY_DIR}/test-reports/${report}.xml")
  list(POP_FRONT arg_COMMAND program)
  if(TARGET ${program})
    set(program ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${program}>)
  endif()
  add_test(NAME ${name} COMMAND "${PROJECT_SOURCE_DIR}/tests/runner/timed.sh" ${program} ${arg_COMMAND} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(${name} PROPERTIES LABELS "${arg_LABELS}" ENVIRONMENT "${arg_ENVIRONMENT}" TIMEOUT 14400 ${arg_PROPERTIES})
  if(real_time IN_LIST arg_LABELS)
    set_tests_properties(${name} PROPERTIES TIMEOUT 3600)
  endif()
endfunction()

# hayward_add_googletest(NAME [REAL_TIME] [THREADS] [FORMS form...] [ENVIRONMENT name=value...]) registers a GoogleTest program.
# By default, it is in all forms, unless a folder has set HAYWARD_FORMS. The thread sanitizer runs only the programs with THREADS.
function(hayward_add_googletest name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "REAL_TIME;THREADS" "" "FORMS;ENVIRONMENT")
  string(REGEX REPLACE "\\..*" "" program ${name})
  if(NOT arg_FORMS)
    set(arg_FORMS ${HAYWARD_FORMS})
  endif()
  if(HAYWARD_STAGE STREQUAL "threads" AND NOT arg_THREADS)
    return()
  endif()
  if(arg_REAL_TIME OR arg_THREADS)
    set(real_time real_time)
  endif()
  hayward_add_test(${name} LABELS ${HAYWARD_STAGE} ${arg_FORMS} ${real_time} ENVIRONMENT ${arg_ENVIRONMENT}
    COMMAND ${program} --gtest_color=no --gtest_output=xml:<REPORT>)
  # With the sources, tools/test.sh can build only the programs that have a named test.
  set_property(GLOBAL APPEND_STRING PROPERTY HAYWARD_PROGRAMS
    "$<TARGET_FILE:${program}>;${CMAKE_CURRENT_SOURCE_DIR};$<TARGET_PROPERTY:${program},SOURCES>\n")
endfunction()
set(HAYWARD_FORMS quick all long)

# hayward_sanitize_only_in_long_form() is for the tests of a folder whose code is costly to compile, and does not run in the controller.
macro(hayward_sanitize_only_in_long_form)
  if(HAYWARD_SANITIZE)
    set(HAYWARD_FORMS long)
  endif()
endmacro()
