# shellcheck shell=bash
# build and test.

# configure DIRECTORY CMAKE_ARGUMENTS...
configure() {
    local dir=$1
    shift
    if ! mkdir -p "$dir" || [ ! -w "$dir" ]; then
        die "$dir/ is not writable for $(id -un); remove it, or run as its owner"
    fi
    # A directory that plain CMake has configured keeps its generator, but gets the tests back.
    if ! CMAKE_GENERATOR=Ninja quietly "$dir/configure.log" cmake -S . -B "$dir" -DHS_WERROR=ON \
        -DBUILD_TESTING=ON "$@"; then
        die "cmake failed (above, and in $dir/configure.log)"
    fi
}

# compile DIRECTORY [TARGET...]
compile() {
    local dir=$1
    shift
    with_huge_pages cmake --build "$dir" -j "$JOBS" --target "${@:-all}" -- --quiet ||
        die "the build in $dir failed (above)"
}

# The programs that the README and the tutorial use, without the tests.
build_to_try() {
    configure build
    compile build hearsayd hearsayctl hearsay-bench
}

verb_build() {
    local type=${1:-RelWithDebInfo}
    case $type in
    Debug | Release | RelWithDebInfo) ;;
    *) die "there is no build type '$type'; use Debug, Release or RelWithDebInfo" ;;
    esac
    need_build
    configure build -DCMAKE_BUILD_TYPE="$type"
    compile build
}

# run_tests DIRECTORY CTEST_ARGUMENTS...: ends with a line for each skipped or failed test, and the
# summary. It fails if a test failed or if none ran. No test is ever retried. The pools of
# tests/declaration.cmake decide how many tests run at once.
run_tests() {
    local dir=$1 passed=0 failed=0 skipped=0 status=0
    shift
    rm -f "$dir/ctest.xml"
    # The report needs the whole output, because unittest lists skipped cases throughout.
    ctest --test-dir "$dir" --output-on-failure --output-junit ctest.xml -j $((16 * JOBS)) \
        --test-output-size-passed 1000000 --test-output-size-failed 1000000 "$@" </dev/null ||
        status=$?
    if [ -s "$dir/ctest.xml" ]; then
        read -r passed failed skipped <<<"$("$ROOT"/tools/dev.d/results.py "$dir")"
    fi
    if [ $((passed + failed)) = 0 ]; then
        say "No test ran."
        status=1
    elif [ "$failed" != 0 ]; then
        status=1
    fi
    summary "$passed" "$failed" "$skipped"
    return $status
}

# need_for NAMES...: unit and net tests ask for no server and no browser.
need_for() {
    if [ $# -gt 0 ] && ! printf '%s\n' "$@" | grep -qvE '^\^?(check|net)_'; then
        need "${BUILD_PACKAGES[@]}" openssl
    else
        need_test
    fi
    [[ ! $* =~ --rest|lint ]] || need_dev
    [[ ! $* =~ discovery|consumers ]] || need "${CONSUMER_PACKAGES[@]}"
}

# --rest and --nightly run the tests that declare those jobs, in place of the job `quick`.
verb_test() {
    need_for "$@"
    verb_build
    if [[ ${1:-} =~ ^--(rest|nightly)$ ]]; then
        run_tests build -L "^${1#--}\$"
    elif [ $# -gt 0 ]; then
        local name
        for name in "$@"; do
            [[ $# = 1 || $(ctest --test-dir build -N -R "$name") != *"Total Tests: 0" ]] ||
                die "no test's name matches '$name'"
        done
        run_tests build -R "$(
            IFS='|'
            echo "$*"
        )"
    else
        run_tests build -L '^quick$'
    fi
}

# interop_with SERVER CTEST_ARGUMENTS...: its report is added to REPORTS.
interop_with() {
    local version status=0
    version=$("$1" --version | sed -E 's/^(Redis|Valkey).* v=([0-9.]+) .*/\L\1-\2/')
    echo "== $version"
    HS_REDIS_SERVER=$1 HS_ALSO_SKIPS='another version: ' \
        run_tests build -L '^(interop|guard|hosts)$' "${@:2}" || status=1
    [ ! -s build/ctest.xml ] || cp build/ctest.xml "build/interop-$version.xml"
    REPORTS+=("build/interop-$version.xml")
    return $status
}

# servers_in DIRECTORY
servers_in() {
    find "$(realpath "$1")" -maxdepth 3 -type f -executable \
        \( -name redis-server -o -name valkey-server \) | LC_ALL=C sort
}

# The interop tests against Debian's redis-server and those in peers/, into the page; or
# against all that are found in a directory. "chosen": those that nightly asks of each in peers/.
verb_interop() {
    local dir=${1:-} server servers=() arguments page=() status=0
    REPORTS=()
    need_test
    arguments=(-E interop_large) # no stock server takes part in it
    case $dir in
    "" | chosen)
        verb_peers
        mapfile -t servers < <(servers_in peers)
        ;;
    *)
        [ -d "$dir" ] || die "interop takes nothing, 'chosen', or a directory that holds servers," \
            "such as DIRECTORY/redis-7.2.6/src/redis-server; it is told '$dir'"
        mapfile -t servers < <(servers_in "$dir")
        ;;
    esac
    [ ${#servers[@]} -gt 0 ] || die "there is no redis-server or valkey-server in $dir"
    if [ "$dir" = chosen ]; then
        export HS_CHOSEN=1
        arguments=(-R "interop_($(grep -l every_version$ tests/interop/test_*.py |
            sed 's/.*test_//; s/\.py//' | paste -sd '|'))\$")
    elif [ -z "$dir" ]; then
        servers=("$(command -v redis-server)" "${servers[@]}")
        page=(--page)
    fi
    verb_build
    for server in "${servers[@]}"; do
        interop_with "$server" "${arguments[@]}" || status=1
    done
    tools/servers/interop.py "${page[@]}" "${REPORTS[@]}"
    return $status
}

# Clusters in virtual time; a run of many seeds takes all cores.
# --scale: the large runs of docs/reference/measurements.md.
verb_sim() {
    verb_build
    case ${1:-} in
    --scale) bench/scripts/scale.py sim "${@:2}" ;;
    *) build/hearsay-sim --jobs $((JOBS < 64 ? JOBS : 64)) "$@" ;; # it has no more
    esac
}
