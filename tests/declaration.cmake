# hs_test() registers a test as its declaration says. docs/internals/testing.md has the format.

set(test_jobs quick rest nightly asan asan-nightly tsan tsan-nightly)
# `tools/dev trials` and `tools/dev consul` find the files of these suites without CTest.
set(other_runners "guard: trials" "hosts: trials" "consul: consul")

# Two pools limit how many tests run at once. `compute` has one slot per core. `load` is the share
# of the cores, in percent, that waiting tests may use.
include(ProcessorCount)
ProcessorCount(cores)
if(cores EQUAL 0)
  set(cores 1)
endif()
math(EXPR load_max "${cores} * 100")
set(CTEST_RESOURCE_SPEC_FILE ${CMAKE_BINARY_DIR}/test-pools.json)
file(WRITE ${CTEST_RESOURCE_SPEC_FILE} "{\"version\": {\"major\": 1, \"minor\": 0}, \"local\": [{
  \"compute\": [{\"id\": \"0\", \"slots\": ${cores}}],
  \"load\": [{\"id\": \"0\", \"slots\": ${load_max}}]}]}\n")

set(at_idle_priority chrt --idle 0)
execute_process(COMMAND ${at_idle_priority} true RESULT_VARIABLE status ERROR_QUIET)
if(NOT status EQUAL 0) # some sandboxes have only one scheduling policy
  set(at_idle_priority nice -n 19)
endif()

set(test_files ${CMAKE_BINARY_DIR}/test-files.txt) # tools/dev.d/results.py reads their skips
file(WRITE ${test_files} "")

foreach(job ${test_jobs})
  add_custom_target(tests-${job}) # builds only what that job runs
endforeach()

# read_declaration(NAME PATH) sets `declaration`, and records the test's file.
function(read_declaration name path)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  set_property(GLOBAL APPEND PROPERTY declared_files ${path})
  file(APPEND ${test_files} "${name} ${path}\n")
  file(STRINGS ${path} found ENCODING UTF-8 REGEX "^(#|/\\*) test: ")
  list(TRANSFORM found REPLACE "^(#|/\\*) | \\*/$" "")
  list(LENGTH found count)
  if(NOT count EQUAL 1)
    message(FATAL_ERROR "${path} needs one line such as 'test: group=compute jobs=quick,asan' "
                        "in a comment; see docs/internals/testing.md")
  endif()
  set(declaration "${found}" PARENT_SCOPE)
endfunction()

# hs_test(NAME SUITE {FILE PATH | AS DECLARATION} COMMAND... [NEEDS TARGET...] [ENV NAME=VALUE...])
function(hs_test name suite)
  cmake_parse_arguments(PARSE_ARGV 2 T "" "FILE;AS" "COMMAND;NEEDS;ENV")
  set(declaration "test: ${T_AS}")
  if(T_FILE)
    read_declaration(${name} ${T_FILE})
  endif()
  string(REPLACE "test: jobs=" "${suite}: " runner "${declaration}")
  if(runner IN_LIST other_runners)
    return()
  endif()
  if(NOT declaration MATCHES
     "^test: group=(compute|alone|waiting load=([1-9][0-9]?|100)) jobs=([a-z][a-z,-]*)$")
    message(FATAL_ERROR "${name} ${T_FILE}: cannot read '${declaration}'; "
                        "see docs/internals/testing.md")
  endif()
  set(load ${CMAKE_MATCH_2})
  string(REPLACE "," ";" jobs ${CMAKE_MATCH_3})
  string(REGEX REPLACE " .*" "" group ${CMAKE_MATCH_1})
  foreach(job ${jobs})
    if(NOT job IN_LIST test_jobs)
      message(FATAL_ERROR "${name} ${T_FILE}: there is no job '${job}'; there are ${test_jobs}")
    elseif(T_NEEDS)
      add_dependencies(tests-${job} ${T_NEEDS})
    endif()
  endforeach()

  # Check gives each case 4 s, which is little under a sanitizer on a busy machine.
  if(group STREQUAL compute) # it gets only the CPU time that the other tests leave
    add_test(NAME ${name} COMMAND ${at_idle_priority} ${T_COMMAND})
    set_tests_properties(${name} PROPERTIES RESOURCE_GROUPS compute:1 TIMEOUT 1200 COST 1)
    list(APPEND T_ENV CK_DEFAULT_TIMEOUT=120 CK_TIMEOUT_MULTIPLIER=10) # also for explicit limits
  else()
    # Tests that run alone start first, while compute tests are left to use the idle cores. The
    # heaviest tests follow, and then the lightest, which wait longest.
    if(group STREQUAL alone)
      set(load ${load_max})
      set(cost 1000)
    else()
      if(load GREATER load_max)
        set(load ${load_max})
      endif()
      math(EXPR cost "200 - ${load}")
      if(load GREATER 50)
        set(cost 200)
      endif()
    endif()
    add_test(NAME ${name} COMMAND ${T_COMMAND})
    set_tests_properties(${name} PROPERTIES RESOURCE_GROUPS load:${load} TIMEOUT 300 COST ${cost})
    if(suite STREQUAL unit)
      list(APPEND T_ENV CK_DEFAULT_TIMEOUT=120)
    endif()
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${suite};${group};${jobs}" ENVIRONMENT "${T_ENV}")
  if(NOT suite STREQUAL fuzz) # libFuzzer reports a crash with this status
    set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77)
  endif()
endfunction()

# Call last. Refuses a file that looks like a test, but that no rule has found.
function(refuse_stray_tests directory)
  file(GLOB_RECURSE paths CONFIGURE_DEPENDS ${directory}/*.py ${directory}/*.c ${directory}/*.sh
       ${directory}/*.scn)
  get_property(declared GLOBAL PROPERTY declared_files)
  list(REMOVE_ITEM paths ${declared})
  list(FILTER paths EXCLUDE REGEX "/sim/(long/)?[^/]*\\.scn$") # a scenario has no declaration
  foreach(path ${paths})
    file(STRINGS ${path} lines REGEX "^((#|/\\*) test: |TEST\\()")
    if(lines OR path MATCHES "/test[-_][^/]*$|\\.scn$")
      message(FATAL_ERROR "${path} would run nowhere; docs/internals/testing.md has the file names")
    endif()
  endforeach()
endfunction()
