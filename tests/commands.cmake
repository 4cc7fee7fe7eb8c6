# Tests that are a command line rather than a test program. None of them may skip.

function(compute_test name suite job)
  hs_test(${name} ${suite} AS "group=compute jobs=${job}" COMMAND ${ARGN})
endfunction()

# tests/sim/WHAT.scn: a scenario with its expectations.
set(sim $<TARGET_FILE:hearsay-sim>)
file(GLOB paths CONFIGURE_DEPENDS tests/sim/*.scn)
foreach(path ${paths})
  get_filename_component(name ${path} NAME_WE)
  compute_test(sim_${name} sim rest ${sim} --quiet --scenario ${path})
endforeach()
compute_test(sim_golden sim quick ${tests}/sim/golden.sh ${sim})
compute_test(sim_tool sim quick ${tests}/sim/tool.sh ${sim})

# Random faults. The seeds are fixed, so that luck decides nothing; the nightly job tries new ones.
# seeds.txt has the seeds that once failed.
compute_test(sim_seeds sim rest ${sim} --seeds ${tests}/sim/seeds.txt --whole)
compute_test(sim_known_failures sim rest ${tests}/sim/known_failures.sh ${sim})
compute_test(sim_one_fault sim rest ${tests}/sim/one_fault.sh ${sim} 2)
compute_test(batch_one_fault batch nightly ${tests}/sim/one_fault.sh ${sim} 30)
compute_test(sim_days sim quick ${sim} --many 20 --whole)
function(sim_batch name suite job count first)
  compute_test(${name} ${suite} ${job} ${sim} --many ${count} --seed-from ${first} ${ARGN})
endfunction()
sim_batch(sim_reshards sim quick 10 10000000000000 --whole)
sim_batch(sim_churn sim quick 20 30000000000000000 --whole)
sim_batch(sim_gray sim quick 7 35000000000000000 --whole)
sim_batch(sim_hosts sim quick 20 35500000000000000 --whole)
sim_batch(sim_boots sim quick 10 35980000000000000 --whole)
sim_batch(sim_bad_seeds sim quick 30 36010000000000000 --whole)
sim_batch(sim_answers sim quick 20 35800000000000000 --whole)
sim_batch(sim_trees sim quick 10 35880000000000000 --whole)
sim_batch(sim_shortages sim quick 8 35950000000000000 --whole)
sim_batch(sim_broadcasts sim quick 4 10000000000000001 --whole)
sim_batch(sim_zones sim quick 6 14000000000000001 --whole)
sim_batch(sim_asks sim quick 20 15000000000000000 --whole)
sim_batch(sim_publishers sim rest 6 18000000000000001 --whole)
sim_batch(sim_restarts sim rest 3 19000000000000000 --whole)
sim_batch(sim_gaps sim quick 30 19900000000000000 --whole)
sim_batch(sim_streams sim rest 4 20000000000000001 --whole)

sim_batch(batch_operators batch nightly 24 36000000000000000)
sim_batch(batch_maintenance batch nightly 60 36020000000000000)
sim_batch(batch_bad_seeds batch nightly 2000 36010000000001000)
sim_batch(batch_sim batch nightly 300 1000)
sim_batch(batch_publishers batch nightly 200 18000000000001000)
sim_batch(batch_restarts batch nightly 100 19000000000001000)
sim_batch(batch_gaps batch nightly 2000 19900000000001000)
sim_batch(batch_churn batch nightly 300 30000000000001000)
sim_batch(batch_gray batch nightly 70 35000000000001000)
sim_batch(batch_answers batch nightly 200 35500000000001000)
sim_batch(batch_sites batch nightly 200 35800000000001000)
sim_batch(batch_trees batch nightly 200 35880000000001000)
sim_batch(batch_mesh batch nightly 100 100000000000000)

compute_test(models lint nightly ${tests}/models/run.sh)
compute_test(seeded_bugs lint rest ${CMAKE_SOURCE_DIR}/tools/checks/seeded_bugs.py
             ${CMAKE_SOURCE_DIR} --build ${CMAKE_BINARY_DIR} --quick)
set_tests_properties(models sim_seeds PROPERTIES COST 2) # the longest

# `tools/dev lint` as tests, so that the linters use the cores while other tests wait.
foreach(name format shell spelling house python javascript clang_tidy)
  compute_test(lint_${name} linters rest ${CMAKE_SOURCE_DIR}/tools/dev lint-one ${name})
endforeach()
set_tests_properties(lint_clang_tidy PROPERTIES COST 1.5 TIMEOUT 1800)
compute_test(lint_layers lint quick ${CMAKE_SOURCE_DIR}/tools/lint/rooms.py ${CMAKE_SOURCE_DIR})
if(NOT HS_SANITIZE AND NOT HS_COVERAGE)
  compute_test(lint_pure lint quick ${CMAKE_SOURCE_DIR}/tools/lint/pure.sh $<TARGET_FILE:hs_core>
               $<TARGET_FILE:hs_wire> $<TARGET_FILE:hs_prefilter> $<TARGET_FILE:hs_guard>
               $<TARGET_FILE:hs_lease>)
endif()
compute_test(lint_metrics_page lint quick sh -c
  "$<TARGET_FILE:metrics-page> | diff -u ${CMAKE_SOURCE_DIR}/tests/golden/metrics.txt -")

# The quick part of `tools/dev previous`. The old hearsayd is compiled while other tests wait.
set(previous ${CMAKE_SOURCE_DIR}/tools/dev previous-one)
compute_test(previous_build previous rest ${previous} build)
hs_test(previous_upgrade previous FILE ${CMAKE_SOURCE_DIR}/tools/dev.d/previous.sh
        COMMAND ${previous} upgrade ENV HS_BUILD=${CMAKE_BINARY_DIR})
foreach(name peers replies)
  hs_test(previous_${name} previous AS "group=waiting load=30 jobs=rest"
          COMMAND ${previous} ${name} ENV HS_BUILD=${CMAKE_BINARY_DIR})
  read_declaration(previous_${name} ${CMAKE_SOURCE_DIR}/tools/dev.d/previous.sh) # for its skip
endforeach()
read_declaration(previous_build ${CMAKE_SOURCE_DIR}/tools/dev.d/previous.sh) # for its skip
set_tests_properties(previous_build PROPERTIES FIXTURES_SETUP previous COST 3)
set_tests_properties(previous_upgrade previous_peers PROPERTIES FIXTURES_REQUIRED previous)

hs_test(failover_speed speed AS "group=alone jobs=nightly"
        COMMAND ${HS_PYTHON} ${tests}/hosts/speed.py ENV HS_BUILD=${CMAKE_BINARY_DIR})

# The load tool gets only right answers from hearsayd, from Redis and from its own echo server.
function(bench_test name job)
  hs_test(bench_${name} bench AS "group=alone jobs=${job}"
          COMMAND $<TARGET_FILE:hearsay-bench> --peers 50 --rounds 1 ${ARGN})
endfunction()
function(bench_beside_redis name job timeout_ms)
  set(options "--port {port} --bind 127.0.0.1 --cluster-node-timeout ${timeout_ms}")
  bench_test(${name} ${job} ${ARGN} --warmup 500ms --node-timeout ${timeout_ms}
             --compare "$<TARGET_FILE:hearsayd> ${options} --dir {dir}"
                       "redis-server ${options} --cluster-enabled yes --save ''")
endfunction()
function(bench_echo name server_options)
  set(server "$<TARGET_FILE:hearsay-bench> --echo {port}${server_options}")
  bench_test(echo_${name} nightly --mode echo --warmup 200ms --duration 500ms ${ARGN}
             --compare "${server}" "${server}")
endfunction()
bench_beside_redis(steady rest 2000 --mode steady --duration 2s)
bench_beside_redis(join nightly 2000 --mode join --duration 2s)
bench_beside_redis(storm nightly 2000 --mode storm --duration 20s)
bench_beside_redis(storm_silent nightly 1500 --mode storm --silent)
bench_beside_redis(flood nightly 2000 --mode flood --duration 2s)
bench_beside_redis(topology nightly 2000 --mode topology --duration 2s)
bench_echo(flood "")
bench_echo(heartbeats "" --full-rate --node-timeout 1000)
bench_echo(clients " --reply 20000" --reply 20000)
