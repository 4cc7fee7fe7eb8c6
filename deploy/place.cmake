# Runs at install time: what depends on where everything goes, also with
# `cmake --install BUILD --prefix X`. Only below /usr has the FHS configuration elsewhere.
# Is given source (deploy/) and made (what the build made of it).

set(etc ${CMAKE_INSTALL_PREFIX}/etc)
if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
  set(etc /etc)
endif()

# An existing configuration file belongs to the operator, with its owner and mode. The function's
# scope also keeps the file out of install_manifest.txt, so that uninstalling does not delete it.
function(install_configuration example directory name)
  set(path "$ENV{DESTDIR}${directory}/${name}")
  if(EXISTS "${path}" OR IS_SYMLINK "${path}")
    message(STATUS "Keeping: ${path}")
  else()
    file(READ "${source}/${example}" text)
    string(REPLACE "/etc/hearsay/" "${etc}/hearsay/" text "${text}")
    file(WRITE "${made}/placed/${example}" "${text}")
    file(INSTALL DESTINATION "${directory}" TYPE FILE RENAME ${name}
         FILES "${made}/placed/${example}")
  endif()
endfunction()

foreach(name hearsay.conf guard.conf agent.conf fleet.conf)
  install_configuration(${name} "${etc}/hearsay" ${name})
endforeach()
install_configuration(logrotate.conf "${etc}/logrotate.d" hearsay)

foreach(unit hearsayd.service hearsayd@.service hearsay-probe@.service
             hearsay-consul-bridge.service)
  file(READ ${made}/${unit} text)
  string(REPLACE "/usr/bin/hearsay" "${CMAKE_INSTALL_PREFIX}/bin/hearsay" text "${text}")
  string(REPLACE "=/usr/share/" "=${CMAKE_INSTALL_PREFIX}/share/" text "${text}")
  string(REPLACE "/etc/hearsay/" "${etc}/hearsay/" text "${text}")
  file(WRITE ${made}/placed/${unit} "${text}")
  file(INSTALL DESTINATION ${CMAKE_INSTALL_PREFIX}/lib/systemd/system TYPE FILE
       FILES ${made}/placed/${unit})
endforeach()
