# shellcheck shell=bash
# previous: earlier releases and their tests, against this tree's programs.

PREVIOUS_RELEASE=b3dc1fe69bff493d06881504181ba991fff89b32 # update it after each release
RELEASE_1_8=37cb8215aefbd8f0dd30dd540a3a63b367d31722 # the last without connection tests
RELEASE_1_7=38623ac95e12a6231295de8b53842d0aa49ca635 # the last without checkpoints
RELEASE_1_6=306181c1bb9bcc1035a77fdb75b33c7b20a5dfeb # the last without planned restarts
RELEASE_1_5=1e79218142f6675a9351dfb18e1655b53dc7709c # the first with tags on instances
RELEASE_1_4=f006c1fa53985c074223c60a8601f5f27b2cb839 # the first with fleets
ROLLBACK_RELEASES=("$PREVIOUS_RELEASE" "$RELEASE_1_8") # as in docs/guides/upgrading.md
PREVIOUS_LABELS='^(daemon|discovery|interop|monitor|ctl|dashboard)$'
# These compare with the old manual, change the variables of the old dashboard's script, or require
# the limit of 16 distant clients with large buffers, which was a regression.
PREVIOUS_LEFT_OUT='^(ctl_manual|daemon_test_(help|install|distant_clients)|dashboard_fleet)$'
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

hearsayd_of() {
    echo "$ROOT/build/releases/$1/build/hearsayd"
}

# previous_build [COMMIT]: without optimisation, which takes a quarter of the time.
# Without __OPTIMIZE__, every file compiles all functions of Concurrency Kit's headers.
previous_build() {
    local commit=${1:-$PREVIOUS_RELEASE}
    local dir=build/releases/$commit
    [ ! -x "$(hearsayd_of "$commit")" ] || return 0
    unpack_release "$commit" "$dir"
    quietly "$dir/configure.log" cmake -S "$dir" -B "$dir/build" -G Ninja -DBUILD_TESTING=OFF \
        -DCMAKE_BUILD_TYPE=Debug -DCMAKE_C_FLAGS_DEBUG='-O0 -D__OPTIMIZE__'
    compile "$dir/build" hearsayd
}

# previous_package COMMIT: the release's Debian package, in its build directory.
previous_package() {
    local dir=build/releases/$1
    ! compgen -G "$dir/build/hearsay_*.deb" >/dev/null || return 0
    previous_build "$1"
    quietly "$dir/configure.log" cmake "$dir/build" -DCMAKE_INSTALL_PREFIX=/usr
    compile "$dir/build" deploy
    (cd "$dir/build" && quietly cpack.log cpack -G DEB) || die "cpack failed (above)"
}

# previous_upgrade [COMMIT [TEST...]]
previous_upgrade() {
    local commit=${1:-$PREVIOUS_RELEASE}
    previous_build "$commit"
    tests/daemon/rolling_upgrade.py "$(hearsayd_of "$commit")" "${@:2}" ||
        die "a fleet cannot be upgraded from the release $commit"
}

metric_names() {
    grep -oE '^\| .(hearsay|redis)_[a-z_0-9]+' "$1"
}

# unpack_previous_tests DIRECTORY. A failure of those tests means that a promise is broken, or that
# the changelog and tests/previous.patch must name the change.
unpack_previous_tests() {
    local page=docs/reference/metrics.md
    unpack_release $PREVIOUS_RELEASE "$1"
    ! metric_names "$1/$page" | grep -vxFf <(metric_names $page) ||
        die "the metrics above were released, and no longer exist"
    cp $page "$1/$page" # the old tests require the page to list the new metrics too
    ! grep -q '^--- ' tests/previous.patch || patch -s -f -p1 -d "$1" <tests/previous.patch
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
    local commit
    for commit in $RELEASE_1_4 $RELEASE_1_5 $RELEASE_1_6 $RELEASE_1_7; do
        previous_upgrade "$commit" RollingUpgrade
    done
    previous_upgrade $RELEASE_1_8
    previous_upgrade
    for commit in $RELEASE_1_5 $PREVIOUS_RELEASE; do
        HS_OTHER_HEARSAYD=$(hearsayd_of "$commit") tests/discovery/test_promises.py ||
            die "a fleet with members of the release $commit gives wrong answers"
    done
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
    cat tests/serial.cmake >>$dir/CMakeLists.txt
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
