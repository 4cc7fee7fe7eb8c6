# Decides which command runs each test, and how many tests run at once.

get_property(all_tests DIRECTORY PROPERTY TESTS)

# select(PATTERN...) sets `selected` to the tests whose whole name matches a pattern.
function(select)
  set(found "")
  foreach(pattern ${ARGN}) # one by one, because CMake allows only nine groups in a pattern
    set(names ${all_tests})
    list(FILTER names INCLUDE REGEX "^(${pattern})$")
    list(APPEND found ${names})
  endforeach()
  set(selected ${found} PARENT_SCOPE)
endfunction()

function(label name)
  select(${ARGN})
  set_property(TEST ${selected} APPEND PROPERTY LABELS ${name})
endfunction()

function(assign property value)
  select(${ARGN})
  set_property(TEST ${selected} PROPERTY ${property} ${value})
endfunction()

# `tools/dev test` has six minutes, including the build. `tools/dev test --rest` runs these tests.
label(ci
  "net_(.*_epoll|bounds|busy|clients|flood|links|secure)"
  "daemon_test_(clock|cluster|events|limits|live|log|metrics|names|stall)"
  "interop_(chaos|debug|digests|events|failover|failure|form|frames|hostile|intruder|large)"
  "interop_(membership|migration|names|orders|pubsub|repair|replication|restart|slots|sparse)"
  "interop_(tls|votes|watcher)"
  "guard_(alive|check|compared|credentials|differences|hosts|limits|operation|outside|proxy)"
  "guard_(newcomers|restart|seen|settings|tls_stall|views)"
  "ctl_(create|demo|guards)|dashboard_(fleet|many|page|status)|deploy_(peers|seccomp)"
  "discovery_(consul.*|consumers|faults|hosts|promises|selection)"
  "bench_(broadcast|echo.*|flood|join|remote|report|steady|storm.*|topology)"
  "check_core_(election|mesh)|check_guard_(choice|days|leases_random)|sim_(seeds|streams)"
  "lint_test_.*|monitor_access|models|hosts_.*|episodes_played|docs_commands")

label(memory bench_broadcast) # the load tool's reader of messages, for ASan
label(threads "hosts_(agent|lost_host)") # the agent's and the guard's threads, for TSan

# CI runs these tests on the shipped build only, and the nightly job under the sanitizers too.
# Tests that send malformed input do not belong here.
label(sanitized_nightly
  "net_(busy|(clients|links|secure)_epoll)"
  "daemon_test_(clock|idle|install|names|stall)"
  "interop_(calm|chaos|debug|digests|events|failover|failure|form|large|membership|migration)"
  "interop_(names|orders|repair|replication|restart|slots|sparse|votes|watcher)"
  "guard_(alive|compared|differences|hosts|limits|operation|outside|seen|tls_stall|views)"
  "hosts_(outlives|proxies)|ctl_(create|demo)|discovery_(consumers|promises)|dashboard_fleet"
  "check_guard_(choice|days|leases_random|notes)|check_core_prefilter_table")
if(HS_SANITIZE STREQUAL thread) # other tests exercise the same threads
  label(sanitized_nightly
    "check_(conf|health)_.*|check_store_text.*|net_bounds|monitor_access|discovery_(faults|terminal)"
    "daemon_test_(backend|disk|explain|join|join_safety|life|limits|sandbox|startup)")
endif()

# Every test is in one group, and each group is a step of tools/dev.d/ci.sh:
#   compute   does not depend on the real clock, so it may run at idle priority
#   alone     measures time or loads the machine, so nothing runs beside it
#   waiting   spends most of its time waiting for other processes
#   nightly   a slow test of the load tool or of a deployment script, which CI leaves out
select("bench_(flood|remote|report|storm_silent|topology)|deploy_peers")
set(nightly ${selected})
select("check_(wire|prefilter|resp|topo|core|viewer|guard|sim|conf)(_.*)?" "sim_.*|lint_.*|models")
list(FILTER selected EXCLUDE REGEX "^check_guard_io")
foreach(name ${all_tests})
  get_test_property(${name} RUN_SERIAL is_serial)
  if(name IN_LIST nightly)
    set_property(TEST ${name} APPEND PROPERTY LABELS nightly)
  elseif(is_serial)
    set_property(TEST ${name} APPEND PROPERTY LABELS alone)
  elseif(name IN_LIST selected)
    set_property(TEST ${name} APPEND PROPERTY LABELS compute)
    set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT CK_TIMEOUT_MULTIPLIER=10)
    set_property(TEST ${name} PROPERTY TIMEOUT 1200)
  else()
    set_property(TEST ${name} APPEND PROPERTY LABELS waiting)
  endif()
endforeach()

# tools/dev gives CTest six slots per core. The idle tests use at most an eighth of a core.
set(idle
    "interop_(debug|digests|events|failover|failure|frames|intruder|membership|migration|pubsub)"
    "interop_(replication|restart|slots|votes|watcher)|daemon_test_(events|metrics|names)"
    "discovery_(dns|faults|selection|services|terminal)")
assign(PROCESSORS 6 ".*")
if(HS_SANITIZE)
  assign(PROCESSORS 3 ${idle})
else()
  assign(PROCESSORS 3 "(daemon|interop|deploy|monitor|ctl|docs)_.*")
  assign(PROCESSORS 2 ${idle})
endif()

# Long tests start first. Tests of equal size start together, so that no slot stays empty.
assign(COST 100 "(guard|hosts|dashboard|discovery|bench)_.*|models|check_conf_users")
assign(COST 200 "(daemon|interop|deploy|monitor|ctl|docs)_.*")
assign(COST 300 ${idle})
assign(COST 400 "interop_(events|failover|failure|membership|watcher)")
