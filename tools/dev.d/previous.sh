# shellcheck shell=bash
# previous: the previous release and its tests, against this tree's programs.

PREVIOUS_RELEASE=2ad2d770034cf5eef43dc35c9401ed16a954dfab # update it after each release
PREVIOUS_TREE=$ROOT/build/releases/$PREVIOUS_RELEASE
PREVIOUS_HEARSAYD=$PREVIOUS_TREE/build/hearsayd
PREVIOUS_LABELS='^(daemon|discovery|interop|monitor|ctl|dashboard)$'
# These compare with the old manual, or test what the changelog withdraws: the CPU model of
# --explain, and the rule by which seeds rejected a member.
PREVIOUS_LEFT_OUT='^(ctl_manual|daemon_test_(help|install|explain_cpu)|discovery_exclusion)$'
# CI runs these. They read the replies and the output that a fleet's scripts depend on.
PREVIOUS_QUICK=(ctl/test_members.py ctl/test_status.py discovery/test_services.py
    discovery/test_dns.py)

# unpack_release COMMIT DIRECTORY
unpack_release() {
    git cat-file -e "$1^{commit}" 2>/dev/null ||
        die "this tree lacks the release $1; use a Git clone, and run 'git fetch --unshallow'"
    rm -rf "$2"
    mkdir -p "$2"
    git archive "$1" | tar -x -C "$2"
}

# Without optimisation, which takes a quarter of the time.
# Without __OPTIMIZE__, every file compiles all functions of Concurrency Kit's headers.
previous_build() {
    local dir=$PREVIOUS_TREE
    [ ! -x "$PREVIOUS_HEARSAYD" ] || return 0
    unpack_release $PREVIOUS_RELEASE "$dir"
    quietly "$dir/configure.log" cmake -S "$dir" -B "$dir/build" -G Ninja -DBUILD_TESTING=OFF \
        -DCMAKE_BUILD_TYPE=Debug -DCMAKE_C_FLAGS_DEBUG='-O0 -D__OPTIMIZE__'
    compile "$dir/build" hearsayd
}

# The release's Debian package, in its build directory.
previous_package() {
    local dir=$PREVIOUS_TREE
    ! compgen -G "$dir/build/hearsay_*.deb" >/dev/null || return 0
    previous_build
    quietly "$dir/configure.log" cmake "$dir/build" -DCMAKE_INSTALL_PREFIX=/usr
    compile "$dir/build" deploy
    (cd "$dir/build" && quietly cpack.log cpack -G DEB) || die "cpack failed (above)"
}

previous_upgrade() {
    previous_build
    tests/daemon/rolling_upgrade.py "$PREVIOUS_HEARSAYD" ||
        die "a fleet cannot be upgraded from the previous release"
}

# What the previous release needs from this one, on the bus and between guards and agents.
previous_peers() {
    local file
    previous_build
    for file in tests/daemon/previous_peers.py tests/hosts/previous_agents.py \
        tests/discovery/previous_limits.py; do
        HS_OTHER_HEARSAYD=$PREVIOUS_HEARSAYD $file || die "$file has failed"
    done
}

metric_names() {
    grep -oE '^\| .(hearsay|redis)_[a-z_0-9]+' "$1"
}

# unpack_previous_tests DIRECTORY. A failure of those tests means that a promise is broken, or that
# the changelog and tests/previous.patch must name the change.
unpack_previous_tests() {
    local list=tests/golden/metrics.txt released
    unpack_release $PREVIOUS_RELEASE "$1"
    ! grep -q '^--- ' tests/previous.patch || patch -s -f -p1 -d "$1" <tests/previous.patch
    released=$1/$list
    ! metric_names "$released" | grep -vxFf <(metric_names $list) ||
        die "the metrics above were released, and no longer exist"
    cp $list "$released" # the old tests require their list to have the new metrics too
}

previous_replies() {
    local dir=build/previous-quick file
    unpack_previous_tests $dir
    for file in "${PREVIOUS_QUICK[@]}"; do
        HS_BUILD=${HS_BUILD:-$ROOT/build} /usr/bin/python3 "$dir/tests/$file" ||
            die "the previous release's $file has failed"
    done
}

previous_fleets() {
    previous_upgrade
    previous_peers
    HS_OTHER_HEARSAYD=$PREVIOUS_HEARSAYD tests/discovery/test_promises.py ||
        die "a fleet with members of the previous release gives wrong answers"
}

# With names, only the previous release's tests that match are run.
verb_previous() {
    local dir=build/previous names
    need_test
    need "${CONSUMER_PACKAGES[@]}"
    build_to_try
    compile build hearsay-sim
    [ $# -gt 0 ] || previous_fleets
    unpack_previous_tests $dir
    cd $dir || return
    configure build
    compile build clock_jump exec_probe large_host save_fault slow_log
    cp "$ROOT"/build/{hearsayd,hearsayctl,hearsay-bench,hearsay-sim} build
    names=$(IFS='|' && echo "$*")
    run_tests build -L "$PREVIOUS_LABELS" -E "$PREVIOUS_LEFT_OUT" ${names:+-R "$names"}
}

# The steps that tests/commands.cmake gives to CI. A source archive or a shallow clone has no
# earlier release.
# test: group=waiting load=50 jobs=rest
# may skip: needs the Git history
verb_previous-one() {
    if [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" != false ]; then
        echo "skipped: needs the Git history"
        exit 77
    fi
    "previous_$1"
}
