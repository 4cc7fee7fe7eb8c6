# The group `alone` shares the machine with compute tests. The CPU model's test needs an idle
# machine, because a busy core changes the cost of a wake-up. `tools/dev previous` also applies this
# file to the previous release's tests.
if(TEST daemon_test_explain_cpu)
  set_tests_properties(daemon_test_explain_cpu PROPERTIES RUN_SERIAL TRUE)
endif()
