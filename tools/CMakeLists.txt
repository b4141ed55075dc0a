# The program `hayward`, and one library for each of its larger parts.
find_package(OpenSSL REQUIRED)
find_package(simdjson REQUIRED)
find_package(spdlog REQUIRED)
find_package(fmt REQUIRED)
find_package(CLI11 REQUIRED)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)
pkg_check_modules(YAML_CPP REQUIRED IMPORTED_TARGET yaml-cpp)
if(NOT HAYWARD_SANITIZE)
  find_package(mimalloc REQUIRED)
endif()

# The server.
hayward_library(hayward_process RUNS_RARELY DIRS server/process LINKS hayward_base hayward_build_name ${CMAKE_DL_LIBS})
hayward_library(hayward_config RUNS_RARELY DIRS server/config server/config/providers server/config/security
                LINKS hayward_base hayward_http_client hayward_net hayward_patterns simdjson::simdjson)
target_link_libraries(hayward_config PRIVATE PkgConfig::YAML_CPP)
# Reads certificates and private keys in all formats that Kafka supports.
hayward_library(hayward_key_store RUNS_RARELY DIRS server/security/key_store LINKS hayward_config hayward_net OpenSSL::SSL fmt::fmt)
# Makes the SASL mechanisms of clients and servers from their settings.
hayward_library(hayward_login RUNS_RARELY DIRS server/security server/security/sasl
                LINKS hayward_key_store hayward_net hayward_oauth hayward_kerberos spdlog::spdlog)
hayward_library(hayward_launcher RUNS_RARELY DIRS server/launcher LINKS hayward_config hayward_log fmt::fmt)
hayward_library(hayward_quorum_view RUNS_RARELY DIRS server/monitor/quorum LINKS hayward_base hayward_messages fmt::fmt)
add_subdirectory(server/monitor/web)
# Finds out why partitions are offline, for the status page and for `hayward explain`.
hayward_library(hayward_topic_view DIRS server/monitor/topics LINKS hayward_core fmt::fmt)
hayward_library(hayward_http RUNS_RARELY DIRS server/monitor
                LINKS hayward_web hayward_quorum_view hayward_topic_view hayward_login hayward_core hayward_net hayward_messages fmt::fmt
                      hayward_build_name PkgConfig::MICROHTTPD)
target_compile_definitions(hayward_http PRIVATE HAYWARD_VERSION="${PROJECT_VERSION}")
hayward_library(hayward_server DIRS server/run
                LINKS hayward_process hayward_http hayward_login hayward_key_store hayward_core hayward_driver hayward_log hayward_net
                      hayward_messages spdlog::spdlog)
target_compile_definitions(hayward_server PUBLIC HAYWARD_VERSION="${PROJECT_VERSION}")

# The libraries of the commands.
hayward_library(hayward_tools_base RUNS_RARELY DIRS lib/base LINKS hayward_process hayward_log fmt::fmt)
hayward_library(hayward_client RUNS_RARELY DIRS lib/client LINKS hayward_quorum_view hayward_login hayward_key_store hayward_messages fmt::fmt)
set_source_files_properties(lib/client/find_leader.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # client.cc has one of its private names
hayward_library(hayward_log_copy RUNS_RARELY DIRS lib/log_copy LINKS hayward_tools_base hayward_client hayward_http)

# The commands. CLI11 takes long to compile, so the files that declare flags are compiled together, as a part of the program.
file(GLOB commands CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/commands/*.cc" "${CMAKE_CURRENT_SOURCE_DIR}/commands/*/*_command.cc")
function(hayward_command name)
  hayward_library(${name} ${ARGN} EXCEPT ${commands})
endfunction()

hayward_command(hayward_check RUNS_RARELY DIRS commands/check LINKS hayward_launcher hayward_log_copy hayward_server)
# The base class of this port is compiled without type information.
set_source_files_properties(commands/check/dry_run_port.cc
                            PROPERTIES COMPILE_OPTIONS -fno-rtti SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
hayward_command(hayward_format RUNS_RARELY DIRS commands/format LINKS hayward_config hayward_core hayward_net hayward_records fmt::fmt)
hayward_command(hayward_history DIRS commands/history commands/history/undo LINKS hayward_log_copy)
hayward_command(hayward_explain RUNS_RARELY DIRS commands/history/explain LINKS hayward_history)
hayward_command(hayward_inspect RUNS_RARELY DIRS commands/inspect LINKS hayward_log_copy hayward_config hayward_control hayward_record_json)
hayward_command(hayward_load DIRS commands/load
                LINKS hayward_web hayward_log_copy hayward_net hayward_ring hayward_batch hayward_messages hayward_records fmt::fmt)
hayward_command(hayward_quorum RUNS_RARELY DIRS commands/quorum LINKS hayward_tools_base hayward_client hayward_config hayward_batch)
hayward_command(hayward_recovery RUNS_RARELY DIRS commands/recovery LINKS hayward_log_copy)
hayward_command(hayward_planner DIRS commands/replicas/plan LINKS hayward_base fmt::fmt)
hayward_command(hayward_replicas RUNS_RARELY DIRS commands/replicas commands/replicas/elect LINKS hayward_planner)
hayward_command(hayward_kafka_admin RUNS_RARELY DIRS commands/replicas/kafka
                LINKS hayward_planner hayward_client hayward_events hayward_broker_messages)
hayward_command(hayward_status RUNS_RARELY DIRS commands/status LINKS hayward_log_copy)
hayward_command(hayward_watch DIRS commands/watch LINKS hayward_log_copy hayward_driver hayward_ring hayward_process)

add_executable(hayward main.cc ${commands})
hayward_group_sources(hayward ${commands})
target_link_libraries(hayward PRIVATE
  hayward_server hayward_client hayward_quorum hayward_format hayward_load hayward_inspect hayward_recovery fmt::fmt CLI11::CLI11
  hayward_process hayward_explain hayward_check hayward_launcher hayward_status hayward_watch hayward_replicas hayward_kafka_admin
  $<$<TARGET_EXISTS:mimalloc>:mimalloc>)
# The archive, the image and the Debian package use Debian's C++ library, which is too old for a compiler from elsewhere.
# Debian's own libraries load theirs, so the program keeps the symbols of its copy to itself.
execute_process(COMMAND "${CMAKE_CXX_COMPILER}" -print-file-name=libstdc++.a OUTPUT_VARIABLE cxx_library OUTPUT_STRIP_TRAILING_WHITESPACE)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND EXISTS "${cxx_library}" AND NOT cxx_library MATCHES "^/usr/lib/")
  target_link_options(hayward PRIVATE -static-libstdc++ LINKER:--exclude-libs,libstdc++.a)
endif()
hayward_compile_as(hayward rare)
set_target_properties(hayward PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")

# `cmake --install build --prefix DIR` installs the program and the documentation.
include(GNUInstallDirs)
install(TARGETS hayward)
# Links to the program with the names of Kafka's scripts, for example kafka-storage.sh. Confluent's names have no ".sh".
# In the PATH, they would hide Kafka's own scripts, so they are installed beside the launcher.
set(launcher lib/hayward/launcher/bin)
file(RELATIVE_PATH program "${CMAKE_INSTALL_PREFIX}/${launcher}" "${CMAKE_INSTALL_FULL_BINDIR}/hayward")
file(MAKE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/${launcher}")
foreach(name kafka-storage kafka-server-start kafka-server-stop)
  foreach(suffix .sh "")
    file(CREATE_LINK hayward "${PROJECT_BINARY_DIR}/${name}${suffix}" SYMBOLIC)
    file(CREATE_LINK "${program}" "${CMAKE_CURRENT_BINARY_DIR}/${launcher}/${name}${suffix}" SYMBOLIC)
    install(FILES "${CMAKE_CURRENT_BINARY_DIR}/${launcher}/${name}${suffix}" DESTINATION "${launcher}")
  endforeach()
endforeach()
foreach(file LICENSE NOTICE README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md)
  install(FILES "${PROJECT_SOURCE_DIR}/${file}" DESTINATION "${CMAKE_INSTALL_DOCDIR}")
endforeach()
install(FILES "${PROJECT_SOURCE_DIR}/tests/cases.md" DESTINATION "${CMAKE_INSTALL_DOCDIR}/tests")  # the manual links to it
install(DIRECTORY "${PROJECT_SOURCE_DIR}/docs" DESTINATION "${CMAKE_INSTALL_DOCDIR}")
file(GLOB pages_of_bench CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/bench/*.md")
install(FILES ${pages_of_bench} DESTINATION "${CMAKE_INSTALL_DOCDIR}/bench")
