# shellcheck shell=bash
# fmt, lint, sanitizers, fuzzing, coverage, and ci, which is all of them.

SANITIZED_TESTS='^(unit|net|daemon|interop|monitor|ctl)$'
THREAD_TESTS='^(unit|net|daemon|monitor)$'
COVERED=(src/gossip/{core,store} src/format/{wire,resp} src/failover/{lease,guard})
CI_STEP_S=2400 # a dozen steps, so that a run that hangs still ends and says where
LINTERS="format shell spelling layers pure house python clang_tidy"

# Those of the directories that are there.
present() {
    local dir
    for dir in "$@"; do
        [ ! -d "$dir" ] || echo "$dir"
    done
}

# files_of PATTERN DIRECTORIES...
files_of() {
    local pattern=$1 dirs
    shift
    mapfile -t dirs < <(present "$@")
    find "${dirs[@]}" -name "$pattern" | LC_ALL=C sort
}

# Another version formats differently, and then everyone's diffs are noise.
clang_format() {
    clang-format --version | grep -q 'version 14\.' ||
        die "clang-format 14 is needed (Debian 12's), this is $(clang-format --version)"
    files_of '*.[ch]' include src tests tools bench | xargs -r clang-format "$@"
}

verb_fmt() {
    need_dev
    clang_format -i
}

# Three tests: the page, the rules, and both together.
verb_observe() {
    need "${BUILD_PACKAGES[@]}" "${TEST_PACKAGES[@]}" "${OBSERVE_PACKAGES[@]}"
    verb_build
    HEARSAYD=$ROOT/build/hearsayd python3 tests/observe/scrape.py
}

# Their versions are those that run on Debian 12's Node.js.
verb_clients() {
    local dir=build/clients
    need "${BUILD_PACKAGES[@]}" "${TEST_PACKAGES[@]}"
    have npm || need nodejs npm
    verb_build
    mkdir -p $dir
    cp tests/clients/package.json tests/clients/clients.js $dir
    (cd $dir && npm install --no-audit --no-fund --loglevel=error >/dev/null) ||
        die "npm could not install ioredis and redis (above)"
    HS_NODE_MODULES=$ROOT/$dir HS_HEARSAYD=$ROOT/build/hearsayd tests/clients/node_clients.py
}

verb_docs() {
    verb_build
    build/metrics-page >build/metrics.md && mv build/metrics.md docs/reference/metrics.md
    HS_BUILD=$ROOT/build tests/docs/test_reference.py --write
    echo "Regenerated docs/reference/metrics.md and docs/reference/configuration.md."
}

lint_format() {
    clang_format --dry-run -Werror
}

lint_clang_tidy() {
    verb_build
    files_of '*.c' src tools bench | xargs -r -P "$JOBS" -n 1 clang-tidy -p build --quiet \
        --extra-arg=-Wno-ignored-optimization-argument \
        2> >(grep -v 'warnings\? generated' >&2)
}

lint_shell() {
    shellcheck -x tools/dev .ci/run
    files_of '*.sh' tools tests | grep -v '^tools/dev.d/' | xargs -r shellcheck
}

lint_spelling() {
    local dirs
    mapfile -t dirs < <(present include src tests tools bench docs deploy .ci)
    codespell -q 3 --skip '*.hex,*.pcap,*/corpus/*,*/__pycache__/*' "${dirs[@]}" ./*.md
}

lint_layers() {
    tools/lint/rooms.py .
}

lint_pure() {
    verb_build
    [ ! -e build/libhs_core.a ] || tools/lint/pure.sh build/libhs_core.a build/libhs_wire.a
}

lint_house() {
    tools/lint/tidy.py .
}

# All Python but the files of tools/lint/python-older.txt, which are left as they are.
lint_python() {
    local files programs
    mapfile -t files < <(files_of '*.py' docs tests tools |
        grep -vxFf tools/lint/python-older.txt)
    mapfile -t programs < <(printf '%s\n' "${files[@]}" | grep -v '^tests/')
    flake8 --max-line-length 100 "${files[@]}" && mypy --strict "${programs[@]}"
}

verb_lint-one() {
    "lint_$1"
}

verb_lint() {
    local passed=0 failed=0 name started
    need_dev
    # shellcheck disable=SC2086 # a list of words
    [ $# -gt 0 ] || set -- $LINTERS
    for name in "$@"; do
        declare -F "lint_$name" >/dev/null ||
            die "there is no linter '$name'; there are $LINTERS"
        started=$SECONDS
        # -e does not hold inside an `if`, so each linter is a process of its own.
        if "$ROOT/tools/dev" lint-one "$name"; then
            echo "lint $name: passed ($((SECONDS - started)) s)"
            passed=$((passed + 1))
        else
            echo "lint $name: FAILED ($((SECONDS - started)) s)"
            failed=$((failed + 1))
        fi
    done
    echo "$passed passed, $failed failed"
    [ $failed = 0 ]
}

# configure_sanitized DIRECTORY SANITIZERS
configure_sanitized() {
    CC=clang configure "$1" -DHS_SANITIZE="$2" -DCMAKE_BUILD_TYPE=RelWithDebInfo
}

# sanitized DIRECTORY SANITIZERS LABELS
sanitized() {
    local dir=$1 sanitizers=$2 labels=$3
    need_dev
    configure_sanitized "$dir" "$sanitizers"
    compile "$dir"
    run_suite "$dir" -L "$labels"
}

verb_asan() {
    export ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1
    export UBSAN_OPTIONS=print_stacktrace=1
    sanitized build-asan address,undefined "$SANITIZED_TESTS"
}

# The thread sanitizer of clang 14 does not know the address-space layout of
# newer kernels; without randomization it finds its shadow memory free. The
# personality is inherited, so this shell is started again under setarch.
verb_tsan() {
    if [ -z "${HS_NO_RANDOM:-}" ]; then
        need_dev
        setarch -R true ||
            die "tsan needs 'setarch -R', which is refused here (a container's seccomp?)"
        HS_NO_RANDOM=1 exec setarch -R "$ROOT/tools/dev" tsan
    fi
    export TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1
    sanitized build-tsan thread "$THREAD_TESTS"
}

fuzz_one() {
    local name=$1 seconds=$2 inputs=(tests/fuzz/corpus/"$1") until=-runs=0
    if [ "$seconds" != 0 ]; then
        mkdir -p "build-fuzz/found/$name"
        inputs=("build-fuzz/found/$name" "${inputs[@]}")
        until=-max_total_time=$seconds
    fi
    quietly "build-fuzz/$name.log" "build-fuzz/$name" "${inputs[@]}" "$until" -timeout=10 \
        -rss_limit_mb=2048 -artifact_prefix="build-fuzz/$name-"
}

# New inputs that reach new code land in build-fuzz/found/NAME, inputs that
# break something in build-fuzz/NAME-crash-*: both belong in the corpus. 0 seconds: the
# corpus alone.
verb_fuzz() {
    local which=${1:-all} seconds=${2:-60} names=() running=() name passed=0 failed=0
    [[ $seconds =~ ^[0-9]+$ ]] || die "fuzz takes a name and a number of seconds, not '$seconds'"
    need_dev
    mapfile -t names < <(find tests/fuzz -name 'fuzz_*.c' -printf '%f\n' 2>/dev/null |
        sed 's/\.c$//' | LC_ALL=C sort)
    if [ "$which" != all ]; then
        [[ " ${names[*]} " == *" fuzz_${which#fuzz_} "* ]] ||
            die "there is no fuzz target '$which'; there are: ${names[*]#fuzz_}"
        names=("fuzz_${which#fuzz_}")
    fi
    [ ${#names[@]} -gt 0 ] || die "there are no fuzz targets in tests/fuzz"
    CC=clang configure build-fuzz -DHS_FUZZ=ON -DCMAKE_BUILD_TYPE=RelWithDebInfo \
        -DHS_SANITIZE=address,undefined
    cmake --build build-fuzz -j "$JOBS" --target "${names[@]}" -- --quiet ||
        die "the fuzz targets do not build (above)"
    for name in "${names[@]}"; do
        while [ "$(jobs -rp | wc -l)" -ge "$JOBS" ]; do sleep 0.2; done
        fuzz_one "$name" "$seconds" &
        running+=($!)
    done
    for name in "${names[@]}"; do
        if wait "${running[$((passed + failed))]}"; then
            echo "$name: passed, $(grep -Eo '^Done [0-9]+ runs' "build-fuzz/$name.log" || true)"
            passed=$((passed + 1))
        else
            echo "$name: FAILED; the input is build-fuzz/$name-*"
            failed=$((failed + 1))
        fi
    done
    echo "$passed passed, $failed failed"
    [ $failed = 0 ]
}

verb_cover() {
    local objects=() file first
    need_dev
    CC=clang configure build-cover -DHS_COVERAGE=ON -DCMAKE_BUILD_TYPE=Debug
    compile build-cover
    rm -rf build-cover/profiles
    LLVM_PROFILE_FILE="$ROOT/build-cover/profiles/%p-%m.profraw" run_tests build-cover \
        -L '^(unit|sim)$'
    llvm-profdata merge -sparse build-cover/profiles/*.profraw -o build-cover/all.profdata
    for file in build-cover/hearsay-sim build-cover/check_*; do
        [ ! -x "$file" ] || objects+=("-object=$file")
    done
    first=${objects[0]#-object=}
    llvm-cov export "$first" "${objects[@]:1}" -instr-profile build-cover/all.profdata \
        -skip-expansions -skip-functions "${COVERED[@]}" >build-cover/all.json
    tools/cover.py build-cover/all.json
}

# Two minutes: the simulator is built once, and for each patch a file of the core.
verb_promises() {
    need "${BUILD_PACKAGES[@]}" patch
    tools/promises.py . "$@"
}

# Half an hour or more: several hundred builds of the core and runs of its tests.
verb_mutate() {
    need_dev
    tools/mutate.py . "$@"
}

# Builds and installs the programs as a packager would, without Check and Python, and without
# optimisation. Then checks that a seed gives the same simulation with every compiler.
verb_other-builds() {
    need_dev
    verb_build
    CC=gcc configure build-gcc -DCMAKE_BUILD_TYPE=Debug -DBUILD_TESTING=OFF \
        -DCMAKE_DISABLE_FIND_PACKAGE_Python3=ON
    compile build-gcc
    ! grep -E '^(CHECK_LIB|HS_PYTHON|_?Python3_EXECUTABLE):' build-gcc/CMakeCache.txt ||
        die "a build without tests looks for Check or Python (above)"
    quietly build-gcc/install.log cmake --install build-gcc --prefix "$ROOT/build-gcc/prefix"
    build-gcc/prefix/bin/hearsayd --version
    configure_sanitized build-asan address,undefined
    cmake --build build-asan -j "$JOBS" --target hearsay-sim -- --quiet
    tests/sim/same_hash.sh build/hearsay-sim build-gcc/hearsay-sim build-asan/hearsay-sim
}

# One step of ci: its tests are added up from its last line; a step without
# such a line counts as one.
ci_step() {
    local name=$1 log=build/ci-$1.log status=0 counts passed failed started=$SECONDS
    shift
    echo "== $name"
    timeout "$CI_STEP_S" "$@" </dev/null 2>&1 | tee "$log" || status=1
    counts=$(grep -Ex '[0-9]+ passed, [0-9]+ failed' "$log" | tail -n 1) || true
    read -r passed failed < <(sed 's/[^0-9 ]//g' <<<"${counts:-$((1 - status)) $status}")
    [ $status = 0 ] || [ "$failed" != 0 ] || failed=1
    CI_PASSED=$((CI_PASSED + passed))
    CI_FAILED=$((CI_FAILED + failed))
    CI_TABLE+=$(printf '\n%-8s %5d passed %5d failed %6d s' "$name" "$passed" "$failed" \
        $((SECONDS - started)))
    CI_WHY+=$(why_failed "$log" "$failed" | cut -c -400 | sed "s/^ */$name: /; 1s/^/\n/")
}

# why_failed LOG FAILED: the lines that name what failed, since of a long log only the end may be
# kept. Or else the last ones, which name a build that broke or a step that took too long.
why_failed() {
    grep -E ': FLAKY, ' "$1" || true
    [ "$2" != 0 ] || return 0
    grep -E ': FAILED|^ *FAILED: |^(FAIL|ERROR): ' "$1" | tail -n 20 | grep . || tail -n 5 "$1"
}

ci_begin() {
    CI_PASSED=0 CI_FAILED=0 CI_TABLE='' CI_WHY=''
    mkdir -p build
}

ci_end() {
    echo "$CI_TABLE$CI_WHY"
    echo "$CI_PASSED passed, $CI_FAILED failed"
    [ $CI_FAILED = 0 ]
}

verb_ci() {
    local dev=$ROOT/tools/dev
    ci_begin
    [ -n "${HS_CI_TESTED:-}" ] || ci_step test "$dev" test # .ci/run has done it
    ci_step rest "$dev" test --rest
    ci_step deps "$dev" deps dev
    ci_step lint "$dev" lint
    ci_step builds "$dev" other-builds
    ci_step asan "$dev" asan
    ci_step tsan "$dev" tsan
    # Whether a change passes is not to be a matter of luck: the days and inputs are the same
    # each time, and new ones are tried at night.
    ci_step sim "$dev" sim --many 300 --seed-from 1000
    ci_step mesh "$dev" sim --many 100 --seed-from 100000000000000
    ci_step promises "$dev" promises
    ci_step fuzz "$dev" fuzz all 0
    ci_step deploy "$dev" deploy
    ci_step observe "$dev" observe
    ci_step interop "$dev" interop chosen
    ci_step clients "$dev" clients
    ci_end
}

# What finds more the longer it runs, on seeds that each day has for itself. PERCENT of a
# night, which is seven hours of two cores.
verb_nightly() {
    local dev=$ROOT/tools/dev percent=${1:-100} day file CI_STEP_S=28800
    [[ $percent =~ ^[1-9][0-9]*$ ]] || die "nightly takes a percentage, not '$percent'"
    day=$(date +%Y%m%d)
    export HS_RETRY=0
    ci_begin
    ci_step sim "$dev" sim --many $((1000 * percent)) --seed-from "${day}00000"
    ci_step reshard "$dev" sim --many $((100 * percent)) --seed-from "1${day}00000"
    ci_step mesh "$dev" sim --many $((100 * percent)) --seed-from "10${day}00000"
    ci_step overlay build/hearsay-sim --quiet --seed "$day" \
        --scenario tests/sim/long/mesh-pauses-and-losses.scn
    ci_step hour build/hearsay-sim --quiet --seed "$day" \
        --scenario tests/sim/long/pauses-and-losses-300-nodes.scn
    ci_step crowd build/hearsay-sim --quiet --seed "$day" \
        --scenario tests/sim/long/pauses-and-losses-2000-nodes.scn --for 65s
    ci_step crowd-tls tools/crowd.py 300 --tls
    ci_step days env GUARD_SEED="${day}00000" GUARD_DAYS=$((100 * percent)) CK_DEFAULT_TIMEOUT=0 \
        build/check_guard_days
    ci_step leases env LEASE_SEED="${day}00000" LEASE_RUNS=$((50 * percent)) CK_DEFAULT_TIMEOUT=0 \
        build/check_guard_leases_random
    ci_step prefilter env HS_SEEDS=$((5 * percent)) CK_DEFAULT_TIMEOUT=0 \
        build/check_core_prefilter_table
    ci_step trials "$dev" trials all
    ci_step members env HS_GUARD_MODE=member "$dev" trials
    ci_step compared env HS_SEED="${day}00" HS_SEEDS=$(((percent + 4) / 5)) "$dev" trials seeds
    for file in tests/hosts/test_*.py; do # CI runs only the marked tests
        ci_step "$(basename "$file" .py)" "$file"
    done
    ci_step soak env HS_SOAK_S=$((108 * percent)) "$dev" hosts soak
    ci_step orders tests/interop/test_orders.py --seed "$day" --seeds $(((percent + 9) / 10)) \
        --rounds 6
    ci_step fuzz "$dev" fuzz all $((6 * percent))
    ci_step cover "$dev" cover
    ci_step promises "$dev" promises
    ci_step mutate "$dev" mutate -n $((3 * percent)) --seed "$day"
    ci_step mutate-guard "$dev" mutate --module guard -n "$percent" --seed "$day"
    ci_step epoll env HS_IO_BACKEND=epoll "$dev" test ^net_ ^daemon_ ^interop_
    ci_step demo "$dev" on container demo # the README's first two commands
    ci_step container "$dev" on container test
    ci_step debian13 "$dev" on debian13 test check_ net_
    ci_step arm64 "$dev" on arm64 test check_ net_
    ci_step package "$dev" on arm64 package
    ci_step deploy "$dev" deploy clone docker hosts
    ci_end
}
