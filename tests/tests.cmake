# Finds the tests, builds their programs and registers them with CTest. CMakeLists.txt includes this
# file when BUILD_TESTING is on.

include(tests/declaration.cmake)
find_library(CHECK_LIB check REQUIRED)
find_library(SUBUNIT_LIB subunit REQUIRED)
# Debian's own Python, because it finds Debian's python3-redis.
find_program(HS_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
set(tests ${CMAKE_SOURCE_DIR}/tests)
set(emulator ${CMAKE_CROSSCOMPILING_EMULATOR})

# Tests are compiled without optimisation, and linked by a faster linker if one is installed.
# Concurrency Kit's functions are inline only with __OPTIMIZE__; otherwise GCC compiles them all.
set(test_compile -O0 -g1 $<$<C_COMPILER_ID:GNU>:-D__OPTIMIZE__>)
set(test_link -fuse-ld=gold)
if(HS_SANITIZE) # gold cannot export the symbols of a sanitizer's runtime
  set(test_link -fuse-ld=lld)
endif()
include(CheckLinkerFlag)
check_linker_flag(C ${test_link} HS_HAS_FAST_LINKER)
if(NOT HS_HAS_FAST_LINKER)
  set(test_link "")
endif()

# Sets `used` to the libraries of the plug-ins that a test of the server includes.
function(find_used_plugins path)
  file(STRINGS ${path} used REGEX "^#include \"hearsay/(failover|discovery)\\.h\"")
  list(TRANSFORM used REPLACE ".*/([a-z]+).*" "hs_\\1")
  set(used "${used}" PARENT_SCOPE)
endfunction()

# c_program(NAME SOURCE...) uses the variables `includes` and `libraries`.
function(c_program name)
  add_executable(${name} ${ARGN})
  target_include_directories(${name} PRIVATE include ${includes})
  target_compile_definitions(${name} PRIVATE HS_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
  target_compile_options(${name} PRIVATE ${test_compile})
  target_link_options(${name} PRIVATE ${test_link})
  target_link_libraries(${name} PRIVATE ${libraries} ${CHECK_LIB} ${SUBUNIT_LIB} m rt
                                        Threads::Threads)
endfunction()

function(test_with_own_program path suite)
  get_filename_component(name ${path} NAME_WE)
  c_program(${name} ${path} $<TARGET_OBJECTS:test_main>)
  hs_test(${name} ${suite} FILE ${path} COMMAND ${emulator} $<TARGET_FILE:${name}> NEEDS ${name})
endfunction()

function(test_in_shared_program path program)
  get_filename_component(name ${path} NAME_WE)
  if(NOT TARGET ${program})
    c_program(${program} $<TARGET_OBJECTS:test_main>)
  endif()
  target_sources(${program} PRIVATE ${path})
  hs_test(${name} unit FILE ${path} COMMAND ${emulator} $<TARGET_FILE:${program}> ${name}.c
          NEEDS ${program})
endfunction()

# A module's unit tests share the program unit_MODULE. A file gets its own program if it replaces
# functions at link time, through one of these headers or by itself, or if a tool runs it by name.
string(JOIN | replacing_headers commands_fake counted_heap owner_core owner_world played_asks
            played_core sample_catalog)
set(replacing_tests check_conf_rewrite check_dns_query check_store_memory check_store_start)
set(tests_run_by_name check_core_prefilter_table check_events_table check_guard_days
                      check_guard_holds check_guard_leases_random)
add_library(test_main OBJECT tests/support/hs_test.c)

# tests/unit mirrors src. A file check_MODULE_WHAT.c links its module and may include the module's
# private headers. The files MODULE_WHAT.c in the module's test directory are shared helpers.
set(path_of_bench bench)
foreach(module ${modules} bench)
  set(dir tests/unit/${path_of_${module}})
  set(includes ${folder_of_${module}} ${dir} tests/support)
  set(libraries hs_${module})
  file(GLOB helpers CONFIGURE_DEPENDS ${dir}/${module}_*.c)
  if(helpers)
    add_library(test_${module} STATIC ${helpers})
    target_include_directories(test_${module} PRIVATE ${includes})
    target_compile_options(test_${module} PRIVATE -O1 -g1)
    target_link_libraries(test_${module} PUBLIC hs_${module} ${CHECK_LIB})
    list(PREPEND libraries test_${module})
  endif()
  file(GLOB_RECURSE paths CONFIGURE_DEPENDS ${dir}/check_*.c)
  foreach(path ${paths})
    get_filename_component(name ${path} NAME_WE)
    file(STRINGS ${path} replaces REGEX "^#include \"(${replacing_headers})\\.h\"")
    find_used_plugins(${path})
    if(used AND omitted)
      message(STATUS "The test ${name} needs the full build")
    elseif(used OR replaces OR name IN_LIST replacing_tests OR name IN_LIST tests_run_by_name)
      test_with_own_program(${path} unit)
      target_link_libraries(${name} PRIVATE ${used})
    else()
      test_in_shared_program(${path} unit_${module})
    endif()
  endforeach()
endforeach()

# tests/net/net_WHAT.c: real sockets and rings over loopback.
set(includes tests/support)
set(libraries hs_reactor)
file(GLOB paths CONFIGURE_DEPENDS tests/net/net_*.c)
foreach(path ${paths})
  test_with_own_program(${path} net)
endforeach()
# These programs run again with epoll in place of io_uring.
hs_test(net_echo_epoll net AS "group=alone jobs=nightly,asan,tsan" NEEDS net_echo
        COMMAND ${emulator} $<TARGET_FILE:net_echo> ENV HS_IO_BACKEND=epoll)
foreach(name net_clients net_links net_secure)
  hs_test(${name}_epoll net AS "group=alone jobs=rest,asan-nightly,tsan-nightly" NEEDS ${name}
          COMMAND ${emulator} $<TARGET_FILE:${name}> ENV HS_IO_BACKEND=epoll)
endforeach()

# tests/SUITE/test_WHAT.py is the test SUITE_WHAT. tests/lib finds the programs through HS_BUILD.
set(preloads clock_jump clock_skip counts_expiry exec_probe large_host old_kernel save_fault slow_log
             slow_sync)
foreach(name ${preloads})
  add_library(${name} MODULE tests/daemon/${name}.c)
endforeach()
if(MIMALLOC_LIB) # only the soak uses this library
  add_library(heap_count MODULE tests/daemon/heap_count.c)
  target_link_libraries(heap_count PRIVATE ${MIMALLOC_LIB})
endif()
set(python_env HS_BUILD=${CMAKE_BINARY_DIR})
if(HS_SANITIZE)
  list(APPEND python_env HS_SANITIZED=1)
endif()
file(GLOB paths CONFIGURE_DEPENDS tests/*/test_*.py)
if(omitted) # most of these files use a plug-in somewhere
  string(JOIN | without_plugins daemon/test_plugins daemon/test_publish daemon/test_streams
              ctl/test_demo interop/test_membership interop/test_pubsub)
  list(FILTER paths INCLUDE REGEX "/(${without_plugins})\\.py$")
  list(JOIN omitted , options)
  list(APPEND python_env HS_OMITTED=${options})
endif()
foreach(path ${paths})
  string(REGEX MATCH "([^/]+)/test_([^/]+)\\.py$" name ${path})
  set(suite ${CMAKE_MATCH_1})
  set(name ${suite}_${CMAKE_MATCH_2})
  string(REGEX REPLACE "^(daemon|lint)_" "\\1_test_" name ${name})
  file(STRINGS ${path} entry REGEX "lib\\.main\\(")
  if(NOT entry)
    message(FATAL_ERROR "${path} would run no test, because it does not call lib.main()")
  endif()
  set(env ${python_env})
  if(suite MATCHES "^(guard|hosts)$") # `tools/dev trials` runs the tests that are not marked @few
    list(APPEND env HS_FEW=1)
  endif()
  set(programs hearsayd hearsayctl hearsay-bench ${preloads})
  if(name MATCHES ^daemon_test_explain) # compare their predictions with simulations
    list(APPEND programs hearsay-sim)
  endif()
  hs_test(${name} ${suite} FILE ${path} COMMAND ${HS_PYTHON} ${path} ENV ${env} NEEDS ${programs})
endforeach()
if(omitted)
  message(STATUS "A build that omits a plug-in has only a part of the tests")
  return()
endif()
# These tests run again with the reactor on the owner's thread. The nightly job runs all of them so.
foreach(name asks publish)
  hs_test(daemon_inline_${name} daemon FILE ${tests}/daemon/test_${name}.py NEEDS hearsayd hearsayctl
          COMMAND ${HS_PYTHON} ${tests}/daemon/test_${name}.py
          ENV ${python_env} HS_INLINE_REACTOR=yes)
endforeach()
# These tests run again with eight reactors, as on a large host.
foreach(name daemon/asks daemon/live daemon/publish daemon/streams discovery/restart
        discovery/socket_store)
  string(REPLACE / /test_ path ${name}.py)
  get_filename_component(name ${name} NAME)
  hs_test(spread_${name} daemon AS "group=waiting load=20 jobs=nightly,asan-nightly,tsan"
          COMMAND ${HS_PYTHON} ${tests}/${path} NEEDS hearsayd hearsayctl hearsay-bench ${preloads}
          ENV ${python_env} HS_REACTORS=8)
  read_declaration(spread_${name} ${tests}/${path}) # for its skips
endforeach()
hs_test(tool_decode tools FILE ${tests}/tools/decode.py NEEDS hearsay-decode
        COMMAND ${HS_PYTHON} ${tests}/tools/decode.py $<TARGET_FILE:hearsay-decode>)

# tests/fuzz/fuzz_MODULE_WHAT.c: one libFuzzer target each. Like a unit test, a target may include
# the module's private headers. Under AddressSanitizer, its test replays the corpus.
if(HS_FUZZ)
  # Its inputs are scripts, not formats: comparing 16,384 slots is not what the fuzzer learns from.
  target_compile_options(hs_core PRIVATE -fno-sanitize-coverage=trace-cmp)
  set_source_files_properties(src/gossip/core/invariants.c PROPERTIES COMPILE_OPTIONS
                              -fno-sanitize=fuzzer-no-link)
endif()
file(GLOB paths CONFIGURE_DEPENDS tests/fuzz/fuzz_*.c)
foreach(path ${paths})
  get_filename_component(name ${path} NAME_WE)
  string(REGEX REPLACE "^fuzz_([a-z]+(_io|_builder)?)(_.*)?$" "\\1" module ${name})
  if(HS_SANITIZE MATCHES "address|memory" AND CMAKE_C_COMPILER_ID STREQUAL Clang)
    add_executable(${name} ${path})
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer ${test_link})
    hs_test(${name} fuzz AS "group=compute jobs=asan" NEEDS ${name}
            COMMAND $<TARGET_FILE:${name}> -runs=0 ${tests}/fuzz/corpus/${name})
  else() # never built, but clang-tidy needs the compile command
    add_library(${name} OBJECT EXCLUDE_FROM_ALL ${path})
  endif()
  target_include_directories(${name} PRIVATE ${folder_of_${module}} tests/support)
  find_used_plugins(${path})
  target_link_libraries(${name} PRIVATE hs_${module} ${used})
endforeach()

include(tests/commands.cmake)
refuse_stray_tests(${tests})
