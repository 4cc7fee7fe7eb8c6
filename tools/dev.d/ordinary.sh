# shellcheck shell=bash
# ordinary: the same programs on two builds.

# optimised_hearsayd COMMIT|PATH: prints the path. A commit is built as a user would build it.
optimised_hearsayd() {
    local commit dir
    if [ -f "$1" ]; then
        realpath "$1"
        return
    fi
    commit=$(git rev-parse -q --verify "$1^{commit}") ||
        die "'$1' is neither a file nor a commit; a shallow clone needs 'git fetch --unshallow'"
    dir=$ROOT/build/optimised/$commit
    if [ ! -x "$dir/build/hearsayd" ]; then
        unpack_release "$commit" "$dir"
        quietly "$dir/configure.log" cmake -S "$dir" -B "$dir/build" -G Ninja -DBUILD_TESTING=OFF ||
            die "cmake failed for $commit (above)"
        compile "$dir/build" hearsayd >&2
    fi
    echo "$dir/build/hearsayd"
}

# ordinary [BASELINE [BUILD [NAME...]]]
verb_ordinary() {
    local baseline build
    need_test
    baseline=$(optimised_hearsayd "${1:-$PREVIOUS_RELEASE}")
    if [ $# -lt 2 ]; then
        build_to_try
    fi
    build=$(optimised_hearsayd "${2:-build/hearsayd}")
    tests/ordinary/run.py "$baseline" "$build" "${@:3}"
}
