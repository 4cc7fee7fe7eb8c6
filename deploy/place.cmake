# Runs at install time: what depends on where everything goes, also with
# `cmake --install BUILD --prefix X`. Only below /usr has the FHS configuration elsewhere.
# Is given source (deploy/) and made (what the build made of it).

set(etc ${CMAKE_INSTALL_PREFIX}/etc)
if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
  set(etc /etc)
endif()
file(INSTALL DESTINATION ${etc}/hearsay TYPE FILE FILES ${source}/hearsay.conf
     ${source}/guard.conf ${source}/agent.conf)
file(INSTALL DESTINATION ${etc}/logrotate.d TYPE FILE RENAME hearsay FILES ${source}/logrotate.conf)

foreach(unit hearsayd.service hearsayd@.service)
  file(READ ${made}/${unit} text)
  string(REPLACE "/usr/bin/hearsayd" "${CMAKE_INSTALL_PREFIX}/bin/hearsayd" text "${text}")
  string(REPLACE "/etc/hearsay/" "${etc}/hearsay/" text "${text}")
  file(WRITE ${made}/placed/${unit} "${text}")
  file(INSTALL DESTINATION ${CMAKE_INSTALL_PREFIX}/lib/systemd/system TYPE FILE
       FILES ${made}/placed/${unit})
endforeach()
