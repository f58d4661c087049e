# Defines what `cmake --install` installs, and the Debian package for this machine's architecture.
include(GNUInstallDirs)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

set(generated ${CMAKE_CURRENT_BINARY_DIR}/share)
add_custom_command(
  OUTPUT ${generated}/man/man1/parley.1.gz
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/man_pages_and_completions.py ${PROJECT_BINARY_DIR} ${generated}
  DEPENDS parley parleyd man_pages_and_completions.py
  COMMENT "Writing man pages and completions"
  VERBATIM)

# The programs need a newer C++ library than Debian 12 has, so a private copy of the compiler's library is installed
# with them. Debian's C++ libraries, such as gRPC, then use that copy too, because it is backward compatible.
set(stripped_cxx_library ${PROJECT_BINARY_DIR}/lib/parley/libstdc++.so.6)
add_custom_command(
  OUTPUT ${stripped_cxx_library}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${PROJECT_BINARY_DIR}/lib/parley
  COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${stripped_cxx_library} ${parley_cxx_library}
  DEPENDS ${parley_cxx_library}
  COMMENT "Copying the C++ library without its debug information"
  VERBATIM)
add_custom_target(parley_cxx_library DEPENDS ${stripped_cxx_library})
foreach(program parley parleyd)
  add_dependencies(${program} parley_cxx_library)
  # An installed program finds the library through the first RPATH entry, and a program in the build folder through
  # the second. Both use the same RPATH on purpose. To change an RPATH at installation, CMake pads the built program's
  # RPATH with empty entries, and those make the program search the current directory for libraries.
  set_target_properties(${program} PROPERTIES
    BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH "$ORIGIN/../lib/parley;$ORIGIN/lib/parley")
endforeach()

add_custom_target(parley_installed ALL DEPENDS ${generated}/man/man1/parley.1.gz)

install(FILES ${stripped_cxx_library} DESTINATION lib/parley COMPONENT programs)
install(TARGETS parley parleyd COMPONENT programs)
install(DIRECTORY ${generated}/ TYPE DATA COMPONENT programs)
install(DIRECTORY monitoring/ DESTINATION ${CMAKE_INSTALL_DATADIR}/parley COMPONENT programs)
# The manual with all its sub-folders, except for the scripts that generate pages.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs TYPE DOC COMPONENT programs PATTERN tools EXCLUDE)
install(FILES ${PROJECT_SOURCE_DIR}/README.md debian/copyright ${parley_version_folder}/changelog.gz TYPE DOC COMPONENT programs)
# The manual links to these files.
install(FILES parleyd.toml parleyd.service Containerfile compose.yaml
  DESTINATION ${CMAKE_INSTALL_DOCDIR}/packaging COMPONENT programs)
install(DIRECTORY monitoring DESTINATION ${CMAKE_INSTALL_DOCDIR}/packaging COMPONENT programs)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/proto/parley/v1 DESTINATION ${CMAKE_INSTALL_DOCDIR}/proto/parley COMPONENT programs)
# The example bots, without the files that building them creates.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/examples TYPE DOC COMPONENT programs
  REGEX "/examples/[a-z]+/(\\.gitignore|dist|gen|node_modules|package-lock\\.json|parley|position)$" EXCLUDE)
# These files have absolute paths, so only the Debian package installs them.
install(FILES parleyd.toml DESTINATION /etc/parley COMPONENT service EXCLUDE_FROM_ALL)
install(FILES parleyd.service DESTINATION /lib/systemd/system COMPONENT service EXCLUDE_FROM_ALL)

set(CPACK_GENERATOR DEB)
# CPack reads this file when it builds the package, because the version can change without CMake running again.
set(CPACK_PROJECT_CONFIG_FILE ${parley_version_folder}/version.cmake)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL programs service)
set(CPACK_COMPONENTS_GROUPING ALL_COMPONENTS_IN_ONE)
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGE_CONTACT "Parley's maintainers <maintainers@parley.invalid>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "chat that survives the loss of machines")
set(CPACK_PACKAGE_DESCRIPTION "A team chat that runs on one to nine machines. Any minority of them can
fail while users keep chatting, in a browser or with the command parley.")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
# A node needs tzdata to hold back pushes during a person's quiet hours.
set(CPACK_DEBIAN_PACKAGE_DEPENDS "adduser, ca-certificates, tzdata")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA conffiles postinst prerm postrm)
list(TRANSFORM CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/debian/)
include(CPack)
