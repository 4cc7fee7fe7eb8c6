# shellcheck shell=bash
# soak and release: the last steps before a tag.

# tests/deploy/test_version.py fails if another file under deploy/ names a version.
VERSION_COPIES=(deploy/kubernetes/{chart/Chart,hearsay,agent-sidecar,example-pod}.yaml)

verb_soak() {
    local minutes=${1:-30}
    [[ $minutes =~ ^[1-9][0-9]*$ ]] || die "soak takes a number of minutes, not '$minutes'"
    need_test
    build_to_try
    compile build clock_skip heap_count
    previous_build "$PREVIOUS_RELEASE"
    HS_SECONDS=$((60 * minutes)) HS_OTHER_HEARSAYD=$(hearsayd_of "$PREVIOUS_RELEASE") \
        /usr/bin/python3 tests/discovery/soak.py
}

# tools/version/describe.cmake recognises a release by this commit.
verb_release() {
    local new=${1:-} number='(0|[1-9][0-9]*)' old
    old=$(sed -nE 's/^project\(hearsay VERSION ([0-9.]+) .*/\1/p' CMakeLists.txt)
    [[ $# = 1 && $new =~ ^$number\.$number\.$number$ ]] ||
        die "release takes one version of the form X.Y.Z, not '$*'"
    ! printf '%s\n' "$new" "$old" | sort --version-sort --check=quiet ||
        die "the version $new is not above the current version, $old"
    git diff --quiet HEAD || die "the tree has uncommitted changes; commit them first"
    grep -qx '## Unreleased' CHANGELOG.md ||
        die "CHANGELOG.md has no section '## Unreleased'; describe the release there first"

    sed -i -E "s/^(project\(hearsay VERSION) $old /\1 $new /" CMakeLists.txt
    sed -i -E "s/(^version: |^appVersion: |image: \"?hearsay:)$old/\1$new/" "${VERSION_COPIES[@]}"
    sed -i "s/^## Unreleased\$/## $new ($(date -u +%F))/" CHANGELOG.md
    git commit --quiet --all -m "Release $new" \
        -m "A build of this tree prints $new. Builds of later commits also print their commit."
    echo "Committed release $new. docs/CONTRIBUTING.md says how to tag and publish it."
}
