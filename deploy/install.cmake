# Where everything goes on a host, after the FHS; and the Debian package of it.
#
#   cmake -B build-package -G Ninja -DCMAKE_INSTALL_PREFIX=/usr && cpack -G DEB
#
# `tools/dev package` does that with Debian's compiler flags.

if(HS_SANITIZE OR HS_FUZZ OR HS_COVERAGE)
  return() # nobody installs these
endif()
include(GNUInstallDirs)

set(made ${CMAKE_BINARY_DIR}/deploy)

# One unit for a host's only node, and one for several: the same but for names.
set(WHICH ", for a host with one node")
set(INSTANCE_TITLE "")
set(CONF hearsay)
set(DIR hearsay)
configure_file(deploy/systemd/hearsayd.service.in ${made}/hearsayd.service @ONLY)
set(WHICH ", for several nodes on one host: hearsayd@7001 reads\n# /etc/hearsay/7001.conf and lives in /var/lib/hearsay/7001")
set(INSTANCE_TITLE " %i")
set(CONF %i)
set(DIR hearsay/%i)
configure_file(deploy/systemd/hearsayd.service.in ${made}/hearsayd@.service @ONLY)

configure_file(deploy/systemd/hearsay-probe@.service ${made}/hearsay-probe@.service COPYONLY)
configure_file(deploy/consul-bridge/hearsay-consul-bridge.service
               ${made}/hearsay-consul-bridge.service COPYONLY)

string(TIMESTAMP DEB_DATE "%a, %d %b %Y %H:%M:%S +0000" UTC)
configure_file(deploy/debian/changelog.in ${made}/changelog.Debian @ONLY)
add_custom_command(
  OUTPUT ${made}/changelog.gz
  COMMAND gzip -9nc ${CMAKE_SOURCE_DIR}/CHANGELOG.md > ${made}/changelog.gz
  COMMAND sh -c "sed \"1s/VERSION/`tr - '~' <version.txt`/\" deploy/changelog.Debian"
          | gzip -9n > ${made}/changelog.Debian.gz
  DEPENDS CHANGELOG.md ${made}/changelog.Debian ${version}.txt
  VERBATIM)

add_custom_target(deploy ALL DEPENDS ${programs} ${made}/changelog.gz)

find_package(Python3 3.9 COMPONENTS Interpreter)
if(Python3_FOUND)
  include(deploy/manpages.cmake)
else()
  message(STATUS "Python 3 was not found: man pages and shell completions will not be built")
endif()

set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY ON) # the target above is enough, without all tests
install(TARGETS ${programs} DESTINATION ${CMAKE_INSTALL_BINDIR})
install(CODE "set(source \"${CMAKE_SOURCE_DIR}/deploy\")\nset(made \"${made}\")")
install(SCRIPT deploy/place.cmake)
install(FILES deploy/sysusers.conf DESTINATION lib/sysusers.d RENAME hearsay.conf)
install(FILES deploy/tmpfiles.conf DESTINATION lib/tmpfiles.d RENAME hearsay.conf)
install(FILES deploy/systemd/guard.conf DESTINATION lib/systemd/system/hearsayd@guard.service.d)
install(FILES deploy/systemd/fleet.conf DESTINATION lib/systemd/system/hearsayd@fleet.service.d)
install(FILES deploy/systemd/agent.conf DESTINATION lib/systemd/system/hearsayd@agent.service.d)
install(PROGRAMS deploy/alive deploy/kubernetes/hand-over deploy/kubernetes/meet-peers
                 deploy/kubernetes/reload-keys
        DESTINATION ${CMAKE_INSTALL_DATADIR}/hearsay)
install(DIRECTORY deploy/consul-bridge DESTINATION ${CMAKE_INSTALL_DATADIR}/hearsay
        USE_SOURCE_PERMISSIONS REGEX "[.]service$|__pycache__" EXCLUDE)
install(FILES deploy/60-hearsay.conf deploy/seccomp.json deploy/prometheus-rules.yml
              deploy/grafana-dashboard.json deploy/kubernetes/agent-sidecar.yaml
              deploy/hearsay-modules.conf deploy/kubernetes/example-pod.yaml
        DESTINATION ${CMAKE_INSTALL_DATADIR}/hearsay)
install(FILES deploy/hearsay.conf deploy/guard.conf deploy/agent.conf deploy/fleet.conf
              deploy/logrotate.conf
        DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/hearsay/examples)
install(FILES deploy/compose/compose.yaml deploy/compose/web.py
        DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/hearsay/examples/compose)
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/hearsay RENAME copyright)
install(FILES ${made}/changelog.gz ${made}/changelog.Debian.gz
        DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/hearsay)
# README.md and the contributors' pages need a checkout, so they are left out. The installed pages
# link only to each other, which tests/docs/test_links.py checks.
install(DIRECTORY docs/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/hearsay
        FILES_MATCHING PATTERN "*.md" PATTERN "*.svg" PATTERN "*.png" PATTERN "*.py"
        PATTERN "*.sh" PATTERN "internals" EXCLUDE PATTERN "CONTRIBUTING.md" EXCLUDE)

set(CPACK_GENERATOR DEB)
set(CPACK_SET_DESTDIR ON) # some files are for /etc, outside the prefix
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGE_NAME hearsay)
# The package has the version of its programs, which only the build knows. With a tilde instead of
# the hyphen, dpkg sorts a candidate before its release.
set(CPACK_PROJECT_CONFIG_FILE ${made}/package-version.cmake)
file(WRITE ${CPACK_PROJECT_CONFIG_FILE} "file(STRINGS \"${version}.txt\" build)\n"
     "string(REPLACE - ~ CPACK_PACKAGE_VERSION \${build})\n")
set(CPACK_PACKAGE_CONTACT "the hearsay authors <hearsay@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "gossip server for fleets and Redis clusters")
set(CPACK_PACKAGE_DESCRIPTION
    "A daemon that gives a fleet of hosts membership, failure detection, service
discovery and broadcast, without central servers. It speaks the cluster bus
of Redis and Valkey, so it can also agree on the owners of slots, or guard a
Redis or Valkey cluster for sub-second failover.
The package includes a command-line client, a load tool, a cluster simulator
and a decoder of bus frames.")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
# The postinst makes user and directories with these, booted by systemd or not;
# the small ones first, for containers: a host that has systemd has what is needed.
set(CPACK_DEBIAN_PACKAGE_DEPENDS 
    "systemd-standalone-sysusers | systemd, systemd-standalone-tmpfiles | systemd, passwd")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS ca-certificates) # for HTTPS checks
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "logrotate, redis-tools")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
    ${CMAKE_SOURCE_DIR}/deploy/debian/conffiles ${CMAKE_SOURCE_DIR}/deploy/debian/postinst
    ${CMAKE_SOURCE_DIR}/deploy/debian/prerm ${CMAKE_SOURCE_DIR}/deploy/debian/postrm)
include(CPack)
