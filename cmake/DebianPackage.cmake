# `cpack --config build/CPackConfig.cmake` makes the Debian package: the program, the documentation, two systemd services and their
# configuration.
set(debian "${PROJECT_SOURCE_DIR}/packaging/debian")
# Debian requires an address, but the project has no mailbox. The domain .invalid is reserved for saying so (RFC 2606).
set(CPACK_PACKAGE_CONTACT "The Hayward project <no-mailbox@hayward.invalid>")
install(FILES "${debian}/hayward.service" "${debian}/hayward-backup.service" DESTINATION /usr/lib/systemd/system
        COMPONENT service EXCLUDE_FROM_ALL)
install(FILES "${debian}/hayward-backup" DESTINATION /etc/default COMPONENT service EXCLUDE_FROM_ALL)
install(FILES "${debian}/server.properties" DESTINATION /usr/share/hayward COMPONENT service EXCLUDE_FROM_ALL)
install(FILES "${debian}/copyright" DESTINATION /usr/share/doc/hayward COMPONENT service EXCLUDE_FROM_ALL)
install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY WORKING_DIRECTORY \"${PROJECT_SOURCE_DIR}\"
                COMMAND python3 packaging/debian_files.py \"$<TARGET_FILE:hayward>\" \"\$ENV{DESTDIR}/usr\"
                        \"${CPACK_PACKAGE_CONTACT}\")"
        COMPONENT service EXCLUDE_FROM_ALL)
# That script puts some libraries into this folder.
target_link_options(hayward PRIVATE LINKER:--enable-new-dtags,-rpath,/usr/lib/hayward)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME hayward)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "controller for Apache Kafka clusters")
set(CPACK_PACKAGE_DESCRIPTION "Hayward keeps the metadata of a Kafka cluster, in place of Kafka's own KRaft
controller. Brokers, clients and tools of Kafka stay as they are. This package
has the program, its manual, and systemd services
for a controller and a backup.")
set(CPACK_SET_DESTDIR ON)  # needed for the absolute paths in install()
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_COMPONENTS_ALL Unspecified service)
set(CPACK_COMPONENTS_GROUPING ALL_COMPONENTS_IN_ONE)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS /usr/lib/hayward)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "adduser, init-system-helpers (>= 1.52)")
# The program loads these libraries with dlopen(), so SHLIBDEPS does not find them: see docs/internals/decisions/0016.
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "libcurl4, libgssapi-krb5-2")
# The modes in a clone depend on its umask, and CPack's own rule would make `triggers` executable.
foreach(name postinst prerm postrm conffiles triggers)
  set(mode OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
  if(name MATCHES "^(pre|post)")
    list(APPEND mode OWNER_EXECUTE GROUP_EXECUTE WORLD_EXECUTE)
  endif()
  configure_file("${debian}/${name}" "package-control/${name}" COPYONLY FILE_PERMISSIONS ${mode})
  list(APPEND CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA "${PROJECT_BINARY_DIR}/package-control/${name}")
endforeach()
include(CPack)
