# Registers every test with CTest. CMakeLists.txt includes this file when BUILD_TESTING is on.

find_library(CHECK_LIB check REQUIRED)
find_library(SUBUNIT_LIB subunit REQUIRED)

# There are more than a hundred test programs, so building them takes longer than the product
# does: they are compiled without optimisation and linked by a faster linker, if it is there and
# knows what is linked. What they test is optimised.
set(test_compile -O0 -g1)
set(test_link -fuse-ld=gold)
if(HS_SANITIZE) # gold cannot export the symbols of a sanitizer's runtime
  set(test_link -fuse-ld=lld)
endif()
include(CheckLinkerFlag)
check_linker_flag(C ${test_link} HS_HAS_FAST_LINKER)
if(NOT HS_HAS_FAST_LINKER)
  set(test_link "")
endif()

# tests/unit mirrors src. A file check_MODULE_WHAT.c links its module and may include the module's
# private headers. Other C files in the module's test directory are shared helpers.
function(unit_test path module)
  get_filename_component(name ${path} NAME_WE)
  add_executable(${name} ${path})
  foreach(library test_${module} hs_${module})
    if(TARGET ${library})
      target_link_libraries(${name} PRIVATE ${library})
    endif()
  endforeach()
  target_include_directories(${name} PRIVATE include ${ARGN})
  target_compile_definitions(${name} PRIVATE HS_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
  target_compile_options(${name} PRIVATE ${test_compile})
  target_link_options(${name} PRIVATE ${test_link})
  target_link_libraries(${name} PRIVATE ${CHECK_LIB} ${SUBUNIT_LIB} m rt Threads::Threads)
  add_test(NAME ${name} COMMAND ${name})
  # Check gives each test 4 s, which is little under a sanitizer on a busy machine.
  set_tests_properties(${name} PROPERTIES LABELS unit TIMEOUT 600 SKIP_RETURN_CODE 77
                                          ENVIRONMENT CK_DEFAULT_TIMEOUT=120)
endfunction()

set(path_of_bench bench)
set(without_threads wire prefilter resp topo core viewer lease guard dashboard sim bench)
foreach(module ${modules} bench)
  if(HS_SANITIZE STREQUAL thread AND module IN_LIST without_threads)
    continue()
  endif()
  set(dir tests/unit/${path_of_${module}})
  set(includes src/${path_of_${module}} ${dir} tests)
  file(GLOB helpers CONFIGURE_DEPENDS ${dir}/${module}_*.c)
  if(helpers)
    add_library(test_${module} STATIC ${helpers})
    target_include_directories(test_${module} PRIVATE ${includes})
    target_link_libraries(test_${module} PUBLIC hs_${module} ${CHECK_LIB})
  endif()
  file(GLOB_RECURSE unit_tests CONFIGURE_DEPENDS ${dir}/check_*.c)
  foreach(path ${unit_tests})
    unit_test(${path} ${module} ${includes})
  endforeach()
endforeach()

# tests/net/net_WHAT.c: real sockets and rings over loopback.
file(GLOB net_tests CONFIGURE_DEPENDS tests/net/net_*.c)
foreach(path ${net_tests})
  get_filename_component(name ${path} NAME_WE)
  add_executable(${name} ${path})
  target_include_directories(${name} PRIVATE tests)
  target_compile_options(${name} PRIVATE ${test_compile})
  target_link_options(${name} PRIVATE ${test_link})
  target_link_libraries(${name} PRIVATE hs_net ${CHECK_LIB} ${SUBUNIT_LIB} m rt Threads::Threads)
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES LABELS net TIMEOUT 300 RUN_SERIAL ON SKIP_RETURN_CODE 77)
endforeach()
# Those that would notice if the other way to the kernel did something else.
foreach(name net_clients net_echo net_links net_secure)
  add_test(NAME ${name}_epoll COMMAND ${name})
  set_tests_properties(${name}_epoll PROPERTIES LABELS net TIMEOUT 300 RUN_SERIAL ON
                                                ENVIRONMENT HS_IO_BACKEND=epoll)
endforeach()

# tests/sim/WHAT.scn: a story with what is expected of it; and small clusters
# with made-up bad days, those that once failed and a few more.
if(TARGET hearsay-sim)
  file(GLOB stories CONFIGURE_DEPENDS tests/sim/*.scn)
  foreach(path ${stories})
    get_filename_component(name ${path} NAME_WE)
    add_test(NAME sim_${name} COMMAND hearsay-sim --quiet --scenario ${path})
    set_tests_properties(sim_${name} PROPERTIES LABELS sim TIMEOUT 300)
  endforeach()
  add_test(NAME sim_seeds COMMAND hearsay-sim --seeds ${CMAKE_SOURCE_DIR}/tests/sim/seeds.txt --whole)
  add_test(NAME sim_days COMMAND hearsay-sim --many 20 --whole)
  add_test(NAME sim_reshards COMMAND hearsay-sim --many 10 --seed-from 10000000000000 --whole)
  add_test(NAME sim_churn COMMAND hearsay-sim --many 20 --seed-from 30000000000000000 --whole)
  add_test(NAME sim_gray COMMAND hearsay-sim --many 7 --seed-from 35000000000000000 --whole)
  add_test(NAME sim_hosts COMMAND hearsay-sim --many 20 --seed-from 35500000000000000 --whole)
  add_test(NAME sim_answers COMMAND hearsay-sim --many 20 --seed-from 35800000000000000 --whole)
  add_test(NAME sim_broadcasts COMMAND hearsay-sim --many 4 --seed-from 10000000000000001 --whole)
  add_test(NAME sim_streams COMMAND hearsay-sim --many 4 --seed-from 20000000000000001 --whole)
  add_test(NAME sim_golden COMMAND ${CMAKE_SOURCE_DIR}/tests/sim/golden.sh
                                   $<TARGET_FILE:hearsay-sim>)
  add_test(NAME sim_tool COMMAND ${CMAKE_SOURCE_DIR}/tests/sim/tool.sh $<TARGET_FILE:hearsay-sim>)
  set_tests_properties(sim_seeds sim_days sim_reshards sim_broadcasts sim_streams sim_golden
                       sim_tool sim_churn sim_gray sim_hosts sim_answers
                       PROPERTIES LABELS sim TIMEOUT 600)
endif()

# ports_for(N): the next N client ports, as HS_PORTS, for one test file. Files run beside each
# other, so no two have a port in common. Bus ports are 10000 higher.
set(ports_end 10200)
macro(ports_for n)
  set(ports_first ${ports_end})
  math(EXPR ports_end "${ports_first} + ${n}")
  set(ports HS_PORTS=${ports_first}-${ports_end})
  if(ports_end GREATER 20200)
    message(FATAL_ERROR "there are no ports left for tests: client ports would be bus ports")
  endif()
endmacro()
set(ports_of_serial_test HS_PORTS=10200-10400) # no other test runs meanwhile

# tests/daemon/test_WHAT.py: the program as a user starts and stops it.
file(GLOB daemon_tests CONFIGURE_DEPENDS tests/daemon/test_*.py)
# Those whose claim is that nobody is suspected run alone, since who is kept from the
# CPU for a node timeout is suspected.
if(TARGET hearsayd)
  foreach(name clock_jump exec_probe save_fault slow_log)
    add_library(${name} MODULE tests/daemon/${name}.c)
  endforeach()
  foreach(path ${daemon_tests})
    get_filename_component(name ${path} NAME_WE)
    if(name MATCHES "_(clock|limits|stall)$")
      set(ports ${ports_of_serial_test})
    elseif(name MATCHES "_(backend|disk|help|idle|install|link_local|publish|refusal|reload|sandbox|save)$")
      ports_for(50)
    else()
      ports_for(100)
    endif()
    add_test(NAME daemon_${name} COMMAND python3 ${path})
    set_tests_properties(daemon_${name} PROPERTIES LABELS daemon TIMEOUT 300 SKIP_RETURN_CODE 77
                         ENVIRONMENT "HEARSAYD=$<TARGET_FILE:hearsayd>;${ports}")
    if(name MATCHES "_(clock|limits|stall)$")
      set_tests_properties(daemon_${name} PROPERTIES RUN_SERIAL ON)
    endif()
  endforeach()
endif()

# tests/dashboard/test_WHAT.py: what the metrics port serves to people, in a browser, and to programs.
file(GLOB dashboard_tests CONFIGURE_DEPENDS tests/dashboard/test_*.py)
foreach(path ${dashboard_tests})
  get_filename_component(name ${path} NAME_WE)
  string(REGEX REPLACE "^test_" "dashboard_" name ${name})
  ports_for(100)
  add_test(NAME ${name} COMMAND python3 ${path})
  set_tests_properties(${name} PROPERTIES LABELS dashboard TIMEOUT 600
                       ENVIRONMENT "HEARSAYD=$<TARGET_FILE:hearsayd>;${ports}")
endforeach()

# tests/monitor, tests/ctl and tests/docs: monitor mode, hearsayctl, and the commands of the manual.
find_program(HS_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
if(HS_SANITIZE)
  set(sanitized HS_SANITIZED=1)
endif()
file(GLOB user_tests CONFIGURE_DEPENDS tests/monitor/test_*.py tests/ctl/test_*.py
     tests/docs/test_*.py)
foreach(path ${user_tests})
  string(REGEX REPLACE ".*/([a-z]+)/test_(.*)\\.py$" "\\1_\\2" name ${path})
  string(REGEX REPLACE "_.*" "" label ${name})
  if(label STREQUAL docs)
    ports_for(10)
  elseif(label STREQUAL monitor)
    ports_for(50)
  else()
    ports_for(100)
  endif()
  add_test(NAME ${name} COMMAND ${HS_PYTHON} ${path})
  set(hearsayd $<TARGET_FILE:hearsayd>)
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT 300 SKIP_RETURN_CODE 77
    ENVIRONMENT "HS_BUILD=${CMAKE_BINARY_DIR};HEARSAYD=${hearsayd};HS_HEARSAYD=${hearsayd};${ports};${sanitized}")
endforeach()
set_tests_properties(docs_commands PROPERTIES RUN_SERIAL ON) # it starts 50 nodes and floods one

if(TARGET hearsay-decode)
  add_test(NAME tool_decode COMMAND ${CMAKE_SOURCE_DIR}/tests/tools/decode.py
                                    $<TARGET_FILE:hearsay-decode>)
  set_tests_properties(tool_decode PROPERTIES LABELS tools TIMEOUT 600)
endif()

# tests/interop/test_WHAT.py: processes of ours and of Redis in one cluster. Debian's
# own Python, because it is the one that finds Debian's python3-redis.
find_program(HS_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
file(GLOB interop_tests CONFIGURE_DEPENDS tests/interop/test_*.py)
if(TARGET hearsayd)
  set(interop_env HS_HEARSAYD=$<TARGET_FILE:hearsayd>)
  if(HS_SANITIZE)
    list(APPEND interop_env HS_SANITIZED=1)
  endif()
  # They mostly wait, so they run beside each other, each on ports of its own; but not
  # those that load a node as far as the machine goes.
  foreach(path ${interop_tests})
    get_filename_component(name ${path} NAME_WE)
    string(REGEX REPLACE "^test_" "interop_" name ${name})
    if(name STREQUAL interop_tags)
      ports_for(30)
    elseif(name MATCHES "_(hostile|large)$")
      set(ports ${ports_of_serial_test})
    else()
      ports_for(200)
    endif()
    add_test(NAME ${name} COMMAND ${HS_PYTHON} ${path})
    set_tests_properties(${name} PROPERTIES LABELS interop TIMEOUT 300 SKIP_RETURN_CODE 77
                         ENVIRONMENT "${interop_env};${ports}")
    if(name MATCHES "_(hostile|large)$")
      set_tests_properties(${name} PROPERTIES RUN_SERIAL ON)
    endif()
  endforeach()
endif()

# tests/guard/test_WHAT.py: guards beside real servers, a few of the situations that
# `tools/dev trials` plays. Each file has a network namespace of its own. tests/hosts adds agents.
file(GLOB guard_tests CONFIGURE_DEPENDS tests/guard/test_*.py tests/hosts/test_*.py)
if(TARGET hearsayd)
  foreach(path ${guard_tests})
    file(STRINGS ${path} few REGEX "^    @few")
    if(NOT few)
      continue()
    endif()
    string(REGEX REPLACE ".*/([a-z]+)/test_(.*)\\.py$" "\\1_\\2" name ${path})
    add_test(NAME ${name} COMMAND ${HS_PYTHON} ${path})
    set_tests_properties(${name} PROPERTIES LABELS interop TIMEOUT 300 SKIP_RETURN_CODE 77
                         ENVIRONMENT "${interop_env};HS_FEW=1")
  endforeach()
endif()

# tests/discovery: services, DNS and real consumers. Each file has a network namespace of its own.
file(GLOB discovery_tests CONFIGURE_DEPENDS tests/discovery/test_*.py)
foreach(path ${discovery_tests})
  string(REGEX REPLACE ".*/test_(.*)\\.py$" "discovery_\\1" name ${path})
  add_test(NAME ${name} COMMAND ${HS_PYTHON} ${path})
  set_tests_properties(${name} PROPERTIES LABELS daemon TIMEOUT 300 SKIP_RETURN_CODE 77
    ENVIRONMENT "HS_BUILD=${CMAKE_BINARY_DIR};HEARSAYD=$<TARGET_FILE:hearsayd>")
endforeach()

# tests/episodes: the rules of the seeded differential test, and a few of its episodes.
foreach(name rules played)
  add_test(NAME episodes_${name}
           COMMAND ${HS_PYTHON} ${CMAKE_SOURCE_DIR}/tests/episodes/test_${name}.py)
  set_tests_properties(episodes_${name} PROPERTIES LABELS episodes TIMEOUT 300
                       SKIP_RETURN_CODE 77 ENVIRONMENT "${interop_env}")
endforeach()
set_tests_properties(episodes_played PROPERTIES RUN_SERIAL ON)

# tests/deploy/test_WHAT.py: what deploy/ is made of, as far as it needs little.
# `tools/dev deploy` installs and runs the rest.
file(GLOB deploy_tests CONFIGURE_DEPENDS tests/deploy/test_*.py)
foreach(path ${deploy_tests})
  get_filename_component(name ${path} NAME_WE)
  string(REGEX REPLACE "^test_" "deploy_" name ${name})
  ports_for(30)
  add_test(NAME ${name} COMMAND ${HS_PYTHON} ${path})
  set_tests_properties(${name} PROPERTIES LABELS deploy TIMEOUT 300
                       ENVIRONMENT "HS_BUILD=${CMAKE_BINARY_DIR};${ports}")
endforeach()

# tests/bench/test_WHAT.py: the load tool and the report. Each file makes its own network namespaces.
file(GLOB bench_tests CONFIGURE_DEPENDS tests/bench/test_*.py)
foreach(path ${bench_tests})
  string(REGEX REPLACE ".*/test_(.*)\\.py$" "bench_\\1" name ${path})
  add_test(NAME ${name} COMMAND ${HS_PYTHON} ${path})
  set_tests_properties(${name} PROPERTIES LABELS bench TIMEOUT 300 SKIP_RETURN_CODE 77
                       ENVIRONMENT "HS_BUILD=${CMAKE_BINARY_DIR};${sanitized}")
endforeach()

# The load tool against ours and against Redis: every answer is right, and both
# ends are told apart by nothing but their speed.
if(TARGET hearsayd)
  set(bench_ours "$<TARGET_FILE:hearsayd> --port {port} --bind 127.0.0.1 --dir {dir}")
  set(bench_redis "redis-server --port {port} --bind 127.0.0.1 --cluster-enabled yes --save ''")
  foreach(mode steady flood storm topology join)
    add_test(NAME bench_${mode}
             COMMAND hearsay-bench --mode ${mode} --peers 50 --rounds 1 --warmup 500ms
                     --duration $<IF:$<STREQUAL:${mode},storm>,20s,2s> --node-timeout 2000
                     --compare "${bench_ours} --cluster-node-timeout 2000"
                               "${bench_redis} --cluster-node-timeout 2000")
    set_tests_properties(bench_${mode} PROPERTIES LABELS bench TIMEOUT 300 RUN_SERIAL ON)
  endforeach()
  add_test(NAME bench_storm_silent
           COMMAND hearsay-bench --mode storm --silent --peers 50 --rounds 1 --warmup 500ms
                   --node-timeout 1500 --compare "${bench_ours} --cluster-node-timeout 1500"
                                                 "${bench_redis} --cluster-node-timeout 1500")
  set_tests_properties(bench_storm_silent PROPERTIES LABELS bench TIMEOUT 300 RUN_SERIAL ON)
  set(bench_echo "$<TARGET_FILE:hearsay-bench> --echo {port}")
  set(bench_like_flood)
  set(bench_like_heartbeats --full-rate --node-timeout 1000)
  set(bench_like_clients --reply 20000)
  set(bench_server_clients " --reply 20000")
  foreach(what flood heartbeats clients)
    add_test(NAME bench_echo_${what}
             COMMAND hearsay-bench --mode echo --peers 50 --rounds 1 --warmup 200ms --duration 500ms
                     ${bench_like_${what}}
                     --compare "${bench_echo}${bench_server_${what}}"
                               "${bench_echo}${bench_server_${what}}")
    set_tests_properties(bench_echo_${what} PROPERTIES LABELS bench TIMEOUT 300 RUN_SERIAL ON)
  endforeach()
endif()

# tests/fuzz/fuzz_MODULE_WHAT.c: one libFuzzer target each, corpus beside it. Like a unit test it
# may include the module's private header.
if(HS_FUZZ)
  # Its inputs are scripts, not formats: comparing 16,384 slots is not what the fuzzer learns from.
  target_compile_options(hs_core PRIVATE -fno-sanitize-coverage=trace-cmp)
  set_source_files_properties(src/gossip/core/invariants.c PROPERTIES COMPILE_OPTIONS
                              -fno-sanitize=fuzzer-no-link)
endif()
file(GLOB fuzz_targets CONFIGURE_DEPENDS tests/fuzz/fuzz_*.c)
foreach(path ${fuzz_targets})
  get_filename_component(name ${path} NAME_WE)
  string(REGEX REPLACE "^fuzz_([a-z]+(_io)?)(_.*)?$" "\\1" module ${name})
  if(HS_FUZZ)
    add_executable(${name} ${path})
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  else() # never built, but clang-tidy needs the compile command
    add_library(${name} OBJECT EXCLUDE_FROM_ALL ${path})
  endif()
  target_include_directories(${name} PRIVATE src/${path_of_${module}} tests)
  target_link_libraries(${name} PRIVATE hs_${module})
endforeach()

# The Spin models do not depend on the build, so one build searches them.
if(NOT HS_SANITIZE AND NOT HS_COVERAGE)
  add_test(NAME models COMMAND ${CMAKE_SOURCE_DIR}/tests/models/run.sh)
  set_tests_properties(models PROPERTIES LABELS lint TIMEOUT 300)
endif()

add_test(NAME lint_layers COMMAND ${CMAKE_SOURCE_DIR}/tools/lint/rooms.py ${CMAKE_SOURCE_DIR})
set_tests_properties(lint_layers PROPERTIES LABELS lint)
if(NOT HS_SANITIZE AND NOT HS_COVERAGE AND TARGET hs_core AND TARGET hs_wire AND TARGET hs_guard)
  add_test(NAME lint_pure COMMAND ${CMAKE_SOURCE_DIR}/tools/lint/pure.sh
                                  $<TARGET_FILE:hs_core> $<TARGET_FILE:hs_wire>
                                  $<TARGET_FILE:hs_prefilter> $<TARGET_FILE:hs_guard> $<TARGET_FILE:hs_lease>)
  set_tests_properties(lint_pure PROPERTIES LABELS lint)
endif()

if(TARGET metrics-page)
  add_test(NAME lint_metrics_page
           COMMAND sh -c "$<TARGET_FILE:metrics-page> | diff -u ${CMAKE_SOURCE_DIR}/docs/reference/metrics.md -")
  set_tests_properties(lint_metrics_page PROPERTIES LABELS lint)
endif()

# tests/lint/test_WHAT.py: each linter is seen to fire on seeded violations.
file(GLOB lint_tests CONFIGURE_DEPENDS tests/lint/test_*.py)
foreach(path ${lint_tests})
  get_filename_component(name ${path} NAME_WE)
  add_test(NAME lint_${name} COMMAND ${path})
  set_tests_properties(lint_${name} PROPERTIES LABELS lint TIMEOUT 600)
endforeach()

include(tests/schedule.cmake)
