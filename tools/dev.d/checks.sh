# shellcheck shell=bash
# fmt, lint, sanitizers, fuzzing and coverage.

COVERED=(src/gossip/{core,store} src/format/{wire,resp} src/failover/{lease,guard})
LINTERS="format shell spelling layers pure house python javascript clang_tidy"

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
    find "${dirs[@]}" -type f -name "$pattern" | LC_ALL=C sort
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
    python3 tests/observe/scrape.py
}

# The versions of the npm packages run on Node.js 20.
verb_clients() {
    local dir=build/clients
    need "${BUILD_PACKAGES[@]}" "${TEST_PACKAGES[@]}" php-cli php-predis php-redis python3-redis \
        ruby-actioncable ruby-redis
    verb_build
    npm_install $dir tests/clients/{package.json,clients.js,asks.js}
    HS_NODE_MODULES=$ROOT/$dir tests/clients/node_clients.py
    HS_NODE_MODULES=$ROOT/$dir tests/clients/plain_clients.py
    # Debian 12's redis-py lacks RESP3.
    [ -x $dir-conda/bin/python ] || conda_install $dir-conda redis-py || die "redis-py is missing"
    HS_NODE_MODULES=$ROOT/$dir $dir-conda/bin/python tests/clients/ask_clients.py
}

verb_docs() {
    verb_build
    build/metrics-page >build/metrics.txt && mv build/metrics.txt tests/golden/metrics.txt
    HS_BUILD=$ROOT/build tests/docs/test_reference.py --write
    echo "Regenerated the reference pages in docs/reference."
}

lint_format() {
    clang_format --dry-run -Werror
}

# newer_files PATTERN LANGUAGE DIRECTORIES...: without those in tools/lint/LANGUAGE-older.txt, which
# predate their linter and are left as they are.
newer_files() {
    files_of "$1" "${@:3}" | grep -vxFf "tools/lint/$2-older.txt"
}

# clang_tidy FILES_PER_RUN [OPTION...]: checks the files that standard input lists.
clang_tidy() {
    with_huge_pages xargs -r -P "$JOBS" -n "$1" clang-tidy -p build --quiet "${@:2}" \
        2> >(grep -v 'warnings\? generated' >&2)
}

# If HS_ANALYZE_SINCE names a commit, clang-tidy skips each file whose text, headers and settings
# are all the same as in that commit. The static analyzer takes most of the time, and reads only
# the changed files. It gets one file per run, because it can miss a va_start in any later file.
lint_clang_tidy() {
    local all unchanged='' since=${HS_ANALYZE_SINCE:-}
    all=$(newer_files '*.c' c src tools bench tests | sort)
    if git rev-parse --quiet --verify "$since^{commit}" >/dev/null 2>&1; then
        unchanged=$(comm -23 <(git ls-files | sort) <(git diff --name-only "$since" | sort))
        all=$(comm -23 <(echo "$all") <(tools/dev.d/unaffected.py build "$since" | sort))
    fi
    comm -23 <(echo "$all") <(echo "$unchanged") | clang_tidy 1
    comm -12 <(echo "$all") <(echo "$unchanged") | clang_tidy 8 '--checks=-clang-analyzer-*'
}

lint_javascript() {
    local dir=build/eslint
    npm_install $dir tools/lint/eslint/{package.json,eslint.config.js}
    newer_files '*.js' javascript src tools tests docs deploy |
        xargs $dir/node_modules/.bin/eslint --config $dir/eslint.config.js --max-warnings 0
}

lint_shell() {
    shellcheck -x tools/dev .ci/{run,nightly,steps.sh}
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
    compile build hs_{wire,prefilter,core,lease,guard}
    tools/lint/pure.sh build/libhs_{wire,prefilter,core,lease,guard}.a
}

lint_house() {
    tools/lint/tidy.py .
}

lint_python() {
    local files programs
    mapfile -t files < <(newer_files '*.py' python bench docs tests tools)
    mapfile -t programs < <(printf '%s\n' "${files[@]}" | grep -v '^tests/')
    flake8 --max-line-length 100 "${files[@]}" && mypy --strict "${programs[@]}"
}

verb_lint-one() {
    "lint_$1"
}

verb_lint() {
    local passed=0 failed=0 name started
    need_dev
    configure build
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

# configure_sanitized DIRECTORY SANITIZERS: line tables are enough for a sanitizer's reports. A
# program at a fixed address need not relocate the sanitizer's tables at each start.
configure_sanitized() {
    CC=clang configure "$1" -DHS_SANITIZE="$2" -DCMAKE_BUILD_TYPE=RelWithDebInfo \
        -DCMAKE_C_FLAGS_RELWITHDEBINFO='-O0 -g1 -DNDEBUG' -DCMAKE_EXE_LINKER_FLAGS=-no-pie
}

# sanitized JOB SANITIZERS [--quick]: builds and runs the tests that declare that job. Without
# --quick, it adds those that declare JOB-nightly.
sanitized() {
    local dir=build-$1 jobs=("$1" "$1-nightly")
    case ${3:-} in
    "") ;;
    --quick) jobs=("$1") ;;
    *) die "$1 takes nothing or --quick, not '$3'" ;;
    esac
    need_dev
    configure_sanitized "$dir" "$2"
    compile "$dir" "${jobs[@]/#/tests-}"
    run_tests "$dir" -L "^($(IFS='|' && echo "${jobs[*]}"))\$"
}

verb_asan() {
    export ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1
    export UBSAN_OPTIONS=print_stacktrace=1
    sanitized asan address,undefined "$@"
}

# The thread sanitizer of clang 14 does not know the address-space layout of
# newer kernels; without randomization it finds its shadow memory free. The
# personality is inherited, so this shell is started again under setarch.
verb_tsan() {
    if [ -z "${HS_NO_RANDOM:-}" ]; then
        need_dev
        setarch -R true ||
            die "tsan needs 'setarch -R', which is refused here (a container's seccomp?)"
        HS_NO_RANDOM=1 exec setarch -R "$ROOT/tools/dev" tsan "$@"
    fi
    export TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1
    sanitized tsan thread "$@"
}

# prebuild asan|tsan: compiles what that job runs with --quick.
# prebuild kernel: installs QEMU, and unpacks the kernel of CI's guest.
verb_prebuild() {
    if [ "$1" = kernel ]; then
        on_kernel linux-6.1 /bin/true
        return
    fi
    local -A sanitizers=([asan]='address,undefined' [tsan]=thread)
    configure_sanitized "build-$1" "${sanitizers[$1]}"
    compile "build-$1" "tests-$1"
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
    local which=${1:-all} seconds=${2:-60} names=() name passed=0 failed=0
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
        rm -f "build-fuzz/$name.passed"
        { fuzz_one "$name" "$seconds" && touch "build-fuzz/$name.passed"; } &
    done
    wait # bash forgets the status of a job once its pid is used again
    for name in "${names[@]}"; do
        if [ -e "build-fuzz/$name.passed" ]; then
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

# MemorySanitizer needs instrumented libraries, so only the pure core runs under it.
verb_msan() {
    need_dev
    CFLAGS=-fsanitize-memory-track-origins configure_sanitized build-msan memory
    compile build-msan fuzz_core_step
    build-msan/fuzz_core_step -runs=0 -error_exitcode=1 -artifact_prefix=build-msan/ \
        tests/fuzz/corpus/fuzz_core_step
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
    for file in build-cover/hearsay-sim build-cover/{check,unit}_*; do
        [ ! -x "$file" ] || objects+=("-object=$file")
    done
    first=${objects[0]#-object=}
    llvm-cov export "$first" "${objects[@]:1}" -instr-profile build-cover/all.profdata \
        -skip-expansions -skip-functions >build-cover/all.json
    tools/checks/cover.py build-cover/all.json "${COVERED[@]}"
}

verb_seeded-bugs() {
    need "${BUILD_PACKAGES[@]}" patch
    configure build
    compile build hearsay-sim hearsayd hearsayctl hearsay-bench check_guard_{days,leases_random}
    tools/checks/seeded_bugs.py . "$@"
}

verb_mutate() {
    need_build
    tools/checks/mutate.py . "$@"
}

# Headers with an #error hide the plug-ins' libraries, which the other builds need on this machine.
verb_small() {
    local hidden=$ROOT/build-small/hidden header
    need_dev
    for header in curl/curl.h ldns/ldns.h jansson.h libnftnl/rule.h; do
        mkdir -p "$(dirname "$hidden/$header")"
        echo '#error only a plug-in may use this library' >"$hidden/$header"
    done
    configure build-small -DHS_FAILOVER=OFF -DHS_DISCOVERY=OFF "-DCMAKE_C_FLAGS=-I$hidden"
    ! grep -E '^(CURL|LDNS|JANSSON|NFTNL)_' build-small/CMakeCache.txt ||
        die "the small build looks for the library of a plug-in (above)"
    compile build-small
    build-small/hearsay-bench --mode flood --peers 1000 --duration 2s --rounds 1 --compare \
        "$ROOT/build-small/hearsayd --port {port} --bind 127.0.0.1" \
        "redis-server --port {port} --bind 127.0.0.1 --cluster-enabled yes"
    run_tests build-small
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
