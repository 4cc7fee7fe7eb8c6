# Generates and installs man pages and shell completions from each program's --help.
# CMakeLists.txt sets `programs`, and deploy/install.cmake sets `made`.

set(pages ${made}/man/hearsayd.8 ${made}/man/hearsay.conf.5)
set(program_files)
foreach(program ${programs})
  list(APPEND program_files $<TARGET_FILE:${program}>)
  if(NOT program STREQUAL hearsayd)
    list(APPEND pages ${made}/man/${program}.1)
  endif()
  install(FILES ${made}/bash/${program}
          DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  install(FILES ${made}/zsh/_${program} DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
endforeach()

add_custom_command(
  OUTPUT ${pages}
  COMMAND ${CMAKE_COMMAND} -E env "HS_EMULATOR=${CMAKE_CROSSCOMPILING_EMULATOR}"
          ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/cmake/manual.py ${made} ${program_files}
  DEPENDS ${programs} ${CMAKE_SOURCE_DIR}/tools/cmake/manual.py
  VERBATIM)

set(gzipped)
foreach(page ${pages})
  add_custom_command(OUTPUT ${page}.gz COMMAND gzip -9nkf ${page} DEPENDS ${page} VERBATIM)
  list(APPEND gzipped ${page}.gz)
  string(REGEX REPLACE ".*\\.([0-9])$" "\\1" section ${page})
  install(FILES ${page}.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section})
endforeach()
add_custom_target(manpages DEPENDS ${gzipped})
add_dependencies(deploy manpages)
