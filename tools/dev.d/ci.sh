# shellcheck shell=bash
# ci and nightly: sequences of other commands, with one summary.

CI_STEP_S=2400 # a step that hangs ends, and the summary names it

# A name also chooses its parts: asan chooses asan.alone.
ci_is_chosen() {
    [ ${#CI_CHOSEN[@]} = 0 ] || [[ " ${CI_CHOSEN[*]} " =~ \ ("$1"|"${1%.*}")\  ]]
}

# ci_step NAME COMMAND...
ci_step() {
    local name=$1 status=0 started=$SECONDS
    shift
    ci_is_chosen "$name" || return 0
    echo "== $name"
    timeout "$CI_STEP_S" "$@" </dev/null 2>&1 | tee "build/ci-$name.log" || status=1
    ci_count "$name" $status $started
}

# ci_background NAME COMMAND...: queues a step that only computes. Queued steps run one at a time,
# in any order. They get only idle CPU time, so their time limit is longer.
ci_background() {
    ci_is_chosen "$1" || return 0
    flock --close build/ci.lock timeout $((2 * CI_STEP_S)) chrt --idle 0 "${@:2}" </dev/null \
        >"build/ci-$1.log" 2>&1 &
    CI_BACKGROUND+=("$1 $!")
}

# Waits for the queued steps. The summary shows the time of each wait.
ci_collect() {
    local step
    for step in "${CI_BACKGROUND[@]}"; do
        local name=${step% *} status=0 started=$SECONDS
        echo "== $name"
        wait "${step#* }" || status=1
        cat "build/ci-$name.log"
        ci_count "$name" $status $started
    done
    CI_BACKGROUND=()
}

# ci_count NAME STATUS STARTED: adds the counts of the step's last summary line to the totals. A
# step without such a line counts as one test.
ci_count() {
    local name=$1 status=$2 started=$3 log=build/ci-$1.log counts passed failed skipped
    counts=$(grep -Ex '[0-9]+ passed, [0-9]+ failed(, [0-9]+ skipped)?' "$log" | tail -n 1) || true
    read -r passed failed skipped < <(sed 's/[^0-9 ]//g' <<<"${counts:-$((1 - status)) $status}")
    [ "$status" = 0 ] || [ "$failed" != 0 ] || failed=1
    CI_PASSED=$((CI_PASSED + passed))
    CI_FAILED=$((CI_FAILED + failed))
    CI_SKIPPED=$((CI_SKIPPED + ${skipped:-0}))
    CI_RAN+=" $name ${name%.*}"
    CI_TABLE+=$(printf '\n%-12s %6d passed %4d failed %4d skipped %6d s' "$name" "$passed" \
        "$failed" "${skipped:-0}" $((SECONDS - started)))
    CI_WHY+=$(why_failed "$log" "$failed" | cut -c -400 | sed "s/^ */$name: /; 1s/^/\n/")
}

# why_failed LOG FAILED: the lines that name what failed, because only the end of a long log may be
# kept. Without such lines it prints the last ones, which show a broken build or a timeout.
why_failed() {
    [ "$2" != 0 ] || return 0
    grep -E ': FAILED|^ *FAILED:? |^(FAIL|ERROR): ' "$1" | tail -n 20 | grep . || tail -n 5 "$1"
}

# ci_begin [STEP...]: without names, every step runs.
ci_begin() {
    CI_CHOSEN=("$@") CI_PASSED=0 CI_FAILED=0 CI_SKIPPED=0 CI_RAN='' CI_TABLE='' CI_WHY=''
    CI_BACKGROUND=()
    mkdir -p build
}

ci_end() {
    local name
    echo "$CI_TABLE$CI_WHY"
    for name in "${CI_CHOSEN[@]}"; do
        [[ "$CI_RAN " == *" $name "* ]] || die "there is no step '$name'; see tools/dev.d/ci.sh"
    done
    summary $CI_PASSED $CI_FAILED $CI_SKIPPED
    [ $CI_FAILED = 0 ]
}

# Steps of the nightly job that `ci` runs only if they are named.
ci_slow_steps() {
    ci_step tools "$dev" test --rest nightly
    ci_step builds "$dev" other-builds
    ci_step promises "$dev" promises
    ci_step fuzz "$dev" fuzz all 0
    ci_step deploy "$dev" deploy
    ci_step observe "$dev" observe
    ci_step interop "$dev" interop chosen
    ci_step clients "$dev" clients
    ci_step previous "$dev" previous
    ci_step consul "$dev" consul
}

# Most tests wait, so the steps that compute run behind them, always in another build directory.
# The tests that measure time run last, on an idle machine. tests/schedule.cmake has the groups.
verb_ci() {
    local dev=$ROOT/tools/dev
    ci_begin "$@"
    [ -n "${HS_CI_TESTED:-}" ] || ci_step test "$dev" test # .ci/run has done it
    unset HS_CI_TESTED # the tests of this script run it again
    ci_step deps "$dev" deps dev

    ci_background asan.compute "$dev" asan --quick compute
    ci_step rest.waiting "$dev" test --rest waiting
    ci_collect

    ci_background tsan.build "$dev" tsan --build
    ci_background lint env HS_ANALYZE_SINCE="${HS_ANALYZE_SINCE-HEAD~}" "$dev" lint
    ci_step asan.waiting "$dev" asan --quick waiting
    ci_collect

    ci_background rest.compute "$dev" test --rest compute
    # The seeds are fixed, so that luck decides nothing. The nightly job tries new ones.
    ci_background sim "$dev" sim --many 300 --seed-from 1000
    ci_background churn "$dev" sim --many 300 --seed-from 30000000000001000
    ci_background gray "$dev" sim --many 70 --seed-from 35000000000001000
    ci_background answers "$dev" sim --many 200 --seed-from 35500000000001000
    ci_background sites "$dev" sim --many 200 --seed-from 35800000000001000
    ci_background mesh "$dev" sim --many 100 --seed-from 100000000000000
    ci_step tsan.waiting "$dev" tsan --quick waiting
    ci_collect

    ci_step asan.alone "$dev" asan --quick alone
    ci_step tsan.alone "$dev" tsan --quick alone
    ci_step rest.alone "$dev" test --rest alone
    ci_step speed "$dev" bench failover
    [ $# = 0 ] || ci_slow_steps
    ci_end
}

# nightly [PERCENT [STEP...]]: the long runs, with seeds from the date. A whole night takes eight
# hours on two cores.
verb_nightly() {
    local dev=$ROOT/tools/dev percent=${1:-100} day first server CI_STEP_S=28800
    [[ $percent =~ ^[1-9][0-9]*$ ]] || die "nightly takes a percentage, not '$percent'"
    day=$(date +%Y%m%d)
    ci_begin "${@:2}"
    verb_build
    ci_step lint "$dev" lint
    ci_step asan "$dev" asan
    ci_step tsan "$dev" tsan
    ci_slow_steps
    ci_step sim "$dev" sim --many $((1000 * percent)) --seed-from "${day}00000"
    ci_step reshard "$dev" sim --many $((100 * percent)) --seed-from "1${day}00000"
    ci_step mesh "$dev" sim --many $((100 * percent)) --seed-from "10${day}00000"
    ci_step churn "$dev" sim --many $((100 * percent)) --seed-from "3000${day}00000"
    ci_step gray "$dev" sim --many $((20 * percent)) --seed-from "3500${day}00000"
    ci_step answers "$dev" sim --many $((100 * percent)) --seed-from "3550${day}00000"
    ci_step sites "$dev" sim --many $((100 * percent)) --seed-from "3580${day}00000"
    ci_step large "$dev" sim --many "$percent" --seed-from "100${day}00000"
    ci_step broadcast "$dev" sim --many "$percent" --seed-from "1000${day}00000"
    ci_step streams "$dev" sim --many "$percent" --seed-from "2000${day}00000"
    ci_step overlay build/hearsay-sim --quiet --seed "$day" \
        --scenario tests/sim/long/mesh-pauses-and-losses.scn
    ci_step hour build/hearsay-sim --quiet --seed "$day" \
        --scenario tests/sim/long/pauses-and-losses-300-nodes.scn
    ci_step crowd build/hearsay-sim --quiet --seed "$day" \
        --scenario tests/sim/long/pauses-and-losses-2000-nodes.scn --for 65s
    ci_step stalls build/hearsay-sim --quiet --seed "$day" \
        --scenario tests/sim/long/fleet-1000-stalls.scn
    ci_step thousand build/hearsay-sim --quiet --seed "$day" \
        --scenario tests/sim/long/fleet-1000-answers.scn
    ci_step fleet bench/scripts/churn.py 300 --key --changes $((12 * percent)) --pause 1 \
        --args="--fleet-reap-after 30s"
    for first in 1 2 3; do
        ci_step "promises-$first" env HS_SEED="$day$first" HS_SECONDS=$((45 + 3 * percent)) \
            tests/discovery/test_promises.py
    done
    ci_step crowd-tls bench/scripts/crowd.py 300 --tls
    ci_step days env GUARD_SEED="${day}00000" GUARD_DAYS=$((100 * percent)) CK_DEFAULT_TIMEOUT=0 \
        build/check_guard_days
    ci_step leases env LEASE_SEED="${day}00000" LEASE_RUNS=$((50 * percent)) CK_DEFAULT_TIMEOUT=0 \
        build/check_guard_leases_random
    ci_step prefilter env HS_SEEDS=$((5 * percent)) CK_DEFAULT_TIMEOUT=0 \
        build/check_core_prefilter_table
    ci_step peers "$dev" peers
    ci_step trials "$dev" trials all --percent "$percent"
    ci_step members env HS_GUARD_MODE=member "$dev" trials --percent "$percent"
    ci_step compared env HS_SEED="${day}00" HS_SEEDS=$(((percent + 4) / 5)) "$dev" trials seeds
    first=${day}000
    for server in redis-server redis-8.8 valkey-9.1; do
        ci_step episodes tests/episodes/run.py "$first-$((first + percent - 1))" --server $server
        ci_step fence tests/episodes/run.py "$first-$((first + percent / 2))" --server $server \
            --suite fence
        first=$((first + 100))
    done
    ci_step fence-long tests/episodes/run.py "$first-$((first + percent / 2))" --suite fence \
        --longest-fault 60
    ci_step hosts "$dev" trials --folder tests/hosts --side-by-side 1 --percent "$percent"
    ci_step soak env HS_SOAK_S=$((108 * percent)) "$dev" hosts soak
    ci_step orders tests/interop/test_orders.py --seed "$day" --seeds $(((percent + 9) / 10)) \
        --rounds 6
    ci_step fuzz "$dev" fuzz all $((6 * percent))
    ci_step cover "$dev" cover
    ci_step mutate "$dev" mutate -n $((3 * percent)) --seed "$day"
    ci_step mutate-guard "$dev" mutate --module guard -n "$percent" --seed "$day"
    ci_step epoll env HS_IO_BACKEND=epoll "$dev" test ^net_ ^daemon_ ^interop_
    ci_step demo-cluster "$dev" on container demo cluster
    ci_step demo "$dev" on container demo
    ci_step container "$dev" on container test
    ci_step debian13 "$dev" on debian13 test check_ net_
    ci_step arm64 "$dev" on arm64 test check_ net_
    ci_step package "$dev" on arm64 package
    ci_step deploy "$dev" deploy clone docker hosts
    ci_end
}
