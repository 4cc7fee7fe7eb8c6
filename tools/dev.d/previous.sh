# shellcheck shell=bash
# previous: the tests of the previous release, against this tree's programs.

PREVIOUS_RELEASE=f006c1fa53985c074223c60a8601f5f27b2cb839 # 1.4.0; update it after each release
FLEET_RELEASE=1e79218142f6675a9351dfb18e1655b53dc7709c # 1.5.0, the first with tags on instances
PREVIOUS_LABELS='^(daemon|interop|monitor|ctl|dashboard)$'
# These compare with the old manual, or change the variables of the old dashboard's script.
PREVIOUS_LEFT_OUT='^(ctl_manual|daemon_test_(help|install)|dashboard_fleet)$'

metric_names() {
    grep -oE '^\| .(hearsay|redis)_[a-z_0-9]+' "$1"
}

# Members of that release and of this tree give right answers during an upgrade and a downgrade.
previous_fleet() (
    local dir=build/previous-fleet
    rm -rf $dir
    mkdir -p $dir
    git archive $FLEET_RELEASE | tar -x -C $dir ||
        die "this clone lacks the release $FLEET_RELEASE; run 'git fetch --unshallow'"
    cd $dir && configure build && cmake --build build --target hearsayd -- --quiet &&
        HS_OTHER_HEARSAYD=$PWD/build/hearsayd \
            "$ROOT"/tests/discovery/test_promises.py
)

# A failure means that a promise is broken, or that the changelog and tests/previous.patch must name
# the change.
verb_previous() {
    local dir=build/previous page=docs/reference/metrics.md names
    need_test
    need "${CONSUMER_PACKAGES[@]}"
    build_to_try
    compile build hearsay-sim
    previous_fleet || die "a fleet of two releases gives wrong answers"
    rm -rf $dir
    mkdir -p $dir
    git archive $PREVIOUS_RELEASE | tar -x -C $dir ||
        die "this clone lacks the previous release, $PREVIOUS_RELEASE; run 'git fetch --unshallow'"
    ! metric_names $dir/$page | grep -vxFf <(metric_names $page) ||
        die "the metrics above were released, and no longer exist"
    cp $page $dir/$page # the old tests require the page to list the new metrics too
    patch -s -f -p1 -d $dir <tests/previous.patch
    cd $dir || return
    configure build
    cmake --build build --target clock_jump exec_probe save_fault slow_log hearsayd -- --quiet
    "$ROOT"/tests/daemon/rolling_upgrade.py "$PWD/build/hearsayd" ||
        die "a fleet cannot be upgraded from the previous release"
    cp "$ROOT"/build/{hearsayd,hearsayctl,hearsay-bench,hearsay-sim} build
    names=$(IFS='|' && echo "$*")
    # That release declares no skips, and gives its tests up to six slots each.
    HS_SKIPS='' run_tests build -j $((6 * JOBS)) -L "$PREVIOUS_LABELS" -E "$PREVIOUS_LEFT_OUT" \
        ${names:+-R "$names"}
}
