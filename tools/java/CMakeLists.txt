# hayward.jar, which runs in Kafka's JVM for combined mode and for JMX, and the folder that is the JAVA_HOME of combined mode.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
include(GNUInstallDirs)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/src/*.java")
file(GLOB_RECURSE stubs CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/stubs/*.java")
set(jar "${PROJECT_BINARY_DIR}/hayward.jar")
# Without javac, the script makes no jar. So each build runs it again, and notices a JDK that was installed in the meantime.
add_custom_command(OUTPUT "${jar}" COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/build_jar.py" "${jar}" ${sources}
                   DEPENDS build_jar.py ${sources} ${stubs} COMMENT "Building hayward.jar" VERBATIM)
add_custom_target(hayward_jar DEPENDS "${jar}")
add_dependencies(hayward hayward_jar)

configure_file(combined-mode "${PROJECT_BINARY_DIR}/combined/combined-mode" COPYONLY)
file(MAKE_DIRECTORY "${PROJECT_BINARY_DIR}/combined/bin")
file(CREATE_LINK ../../hayward "${PROJECT_BINARY_DIR}/combined/bin/java" SYMBOLIC)

# The program looks for the jar in ../share/hayward.
install(FILES "${jar}" DESTINATION share/hayward OPTIONAL)
install(FILES combined-mode DESTINATION lib/hayward/combined)
foreach(folder lib/hayward/launcher/bin lib/hayward/combined/bin)
  file(RELATIVE_PATH program "${CMAKE_INSTALL_PREFIX}/${folder}" "${CMAKE_INSTALL_FULL_BINDIR}/hayward")
  file(MAKE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/${folder}")
  file(CREATE_LINK "${program}" "${CMAKE_CURRENT_BINARY_DIR}/${folder}/java" SYMBOLIC)
  install(FILES "${CMAKE_CURRENT_BINARY_DIR}/${folder}/java" DESTINATION "${folder}")
endforeach()
