# shellcheck shell=bash
# soak, candidate and release: the last steps before a tag.

# tests/deploy/test_version.py fails if another file under deploy/ names a version.
VERSION_COPIES=(deploy/kubernetes/{chart/Chart,hearsay,agent-sidecar,example-pod}.yaml)

verb_soak() {
    local minutes=${1:-30}
    [[ $minutes =~ ^[1-9][0-9]*$ ]] || die "soak takes a number of minutes, not '$minutes'"
    need_test
    build_to_try
    compile build clock_skip heap_count
    previous_build
    HS_SECONDS=$((60 * minutes)) HS_OTHER_HEARSAYD=$PREVIOUS_HEARSAYD \
        /usr/bin/python3 tests/discovery/soak.py
}

CANDIDATE=tools/version/candidate.txt

current_version() {
    sed -nE 's/^project\(hearsay VERSION ([0-9.]+) .*/\1/p' CMakeLists.txt
}

# check_next_version VERB ARGUMENT...
check_next_version() {
    local number='(0|[1-9][0-9]*)'
    [[ $# = 2 && $2 =~ ^$number\.$number\.$number$ ]] ||
        die "$1 takes one version of the form X.Y.Z, not '${*:2}'"
    ! printf '%s\n' "$2" "$(current_version)" | sort --version-sort --check=quiet ||
        die "the version $2 is not above the current version, $(current_version)"
    git diff --quiet HEAD || die "the tree has uncommitted changes; commit them first"
    grep -qx '## Unreleased' CHANGELOG.md ||
        die "CHANGELOG.md has no section '## Unreleased'; describe the release there first"
}

# The number of the newest candidate of the version, or 0.
candidate_number() {
    local name=
    [ ! -f $CANDIDATE ] || name=$(<$CANDIDATE)
    [[ $name = "$1"-rc.* ]] && echo "${name##*.}" || echo 0
}

# tools/version/describe.cmake recognises a candidate or a release by this commit.
commit_version() {
    git commit --quiet --all -m "Release $1" \
        -m "A build of this tree prints $1. Builds of later commits also print their commit."
}

verb_candidate() {
    check_next_version candidate "$@"
    local name
    name=$1-rc.$(($(candidate_number "$1") + 1))
    echo "$name" >$CANDIDATE
    git add $CANDIDATE
    commit_version "$name"
    echo "Committed the candidate $name. docs/CONTRIBUTING.md lists the checks to run on it."
}

verb_release() {
    check_next_version release "$@"
    local new=$1 old changed
    old=$(current_version)
    [ "$(candidate_number "$new")" != 0 ] ||
        die "$new has no candidate; run 'tools/dev candidate $new', and check that commit"
    changed=$(git diff --name-only "$(git log -1 --format=%H -- $CANDIDATE)" HEAD -- \
        . :!docs :!README.md :!CHANGELOG.md)
    [ -z "$changed" ] ||
        die "${changed%%$'\n'*} has changed since $(<$CANDIDATE); run 'tools/dev candidate $new'"

    git rm --quiet $CANDIDATE
    sed -i -E "s/^(project\(hearsay VERSION) $old /\1 $new /" CMakeLists.txt
    sed -i -E "s/(^version: |^appVersion: |image: \"?hearsay:)$old/\1$new/" "${VERSION_COPIES[@]}"
    sed -i "s/^## Unreleased\$/## $new ($(date -u +%F))/" CHANGELOG.md
    commit_version "$new"
    echo "Committed release $new. docs/CONTRIBUTING.md says how to tag and publish it."
}
