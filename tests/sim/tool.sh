#!/bin/sh
# What hearsay-sim leaves behind: a story that goes on with --then is the run
# that tells it at once, each --then starts from the same moment, a kill is
# followed until its end, and the page of --report needs nothing but itself.
# tool.sh HEARSAY-SIM
set -eu

sim=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
    echo "$*" >&2
    exit 1
}

hash_in() {
    sed -n 's/.*"hash":"\([0-9a-f]*\)".*/\1/p' "$1"
}

small() {
    "$sim" --quiet --nodes 7 --node-timeout 1000 --seed 7 "$@"
}

small --for 12s --json "$work/run" --report "$work/page.html" \
    --then 'at 12s kill 0; at 20s expect failed 0' --then 'at 12s kill 1; at 20s expect failed 1' \
    --then 'at 12s kill 0; at 20s expect failed 0'
small --for 21s --story 'at 12s kill 0; at 20s expect failed 0' --json "$work/whole"
[ -n "$(hash_in "$work/run")" ] || fail "no hash in the figures"
[ "$(hash_in "$work/run.1")" = "$(hash_in "$work/whole")" ] || fail "--then is another run"
[ "$(hash_in "$work/run.1")" = "$(hash_in "$work/run.3")" ] || fail "a --then changed the next"
[ "$(hash_in "$work/run.1")" != "$(hash_in "$work/run.2")" ] || fail "two stories, one run"
! small --for 12s --then 'at 20s expect failed 0' 2>"$work/said" || fail "a failure was lost"
grep -q 'expected: failed 0' "$work/said" || fail "it is not said what failed"

"$sim" --nodes 7 --node-timeout 1000 --kill 1 --at 60s >"$work/said"
grep -q '1 elections won' "$work/said" || fail "it ended before anybody was elected"

[ "$(grep -c '<svg' "$work/page.html")" -ge 4 ] || fail "the page has no curves"
! grep -Eq '(src|href)="[^#]' "$work/page.html" || fail "the page needs another file"
grep -q '</html>' "$work/page.html" || fail "the page has no end"

"$sim" --nodes 12 --for 50ms | grep -q '^views differ .*node [0-9]* does not' ||
    fail "it is not said where views differ"
! "$sim" --nodes 12 --for 20s | grep -q '^views differ' || fail "equal views differ"

# What cannot be run is refused before it begins, with the phrase.
refused() {
    wanted=$1
    shift
    status=0
    "$sim" "$@" >"$work/out" 2>"$work/said" || status=$?
    [ "$status" = 2 ] || fail "$*: exit status $status"
    [ ! -s "$work/out" ] || fail "$*: it ran"
    grep -q -- "$wanted" "$work/said" || fail "$*: it said $(cat "$work/said")"
}
refused '"kil" is not a known action' --story 'at 5s kil 0'
refused '"blabla" is not a known' --story 'blabla'
refused 'expected a number, 1 to 8192' --nodes 9000
refused 'expected a time' --for 5x
refused '^hearsay-sim: --at 30s' --at 30s
refused '"nodes 7 for 5s": expected one option a phrase' --story 'nodes 7 for 5s'
refused 'trace includes the output' --trace "$work/trace" --notes "$work/notes"

refused 'expected kill SET; there are nodes 0 to 5' --story 'at 1h kill 9'
refused '"dance" is not a known' --for 1h --then 'at 2h dance'
refused '^hearsay-sim: --kill 33%: this selects none of the 3 masters' --kill 33% --at 60s
refused 'expected a number, 0 to 100' --replicas-per-master 300

# A story says the same however an editor saved it.
printf '\357\273\277# a remark\rnodes 7\rat 1s dance\r' >"$work/story"
refused '"dance" is not a known' --scenario "$work/story"
printf 'nodes 7\r\nat 1s dance\r\n' | iconv -t UTF-16 >"$work/story"
refused '"dance" is not a known' --scenario "$work/story"

printf 'nodes 7\nat 1s kill 0\000\nat 2s expect failed 1\n' >"$work/story"
refused 'story: line 2 contains a NUL byte' --scenario "$work/story"
for text in '' '# only a comment\n\n ;\n'; do
    printf '%b' "$text" >"$work/story"
    refused 'contains no statement' --scenario "$work/story"
done
refused 'Is a directory' --scenario "$work"

# Seeds with races that the protocol cannot resolve are counted, and do not fail.
printf '%s\n' 100000931700477 1 >"$work/seeds"
"$sim" --seeds "$work/seeds" >"$work/said" || fail "a known limit failed: $(cat "$work/said")"
grep -qx '2 seeds, 1 hit a known limit, 0 failed' "$work/said" || fail "$(cat "$work/said")"
printf '%s\n' 100000931700477 100000931700477 >"$work/seeds"
if "$sim" --seeds "$work/seeds" >"$work/said"; then fail "frequent known limits passed"; fi
grep -q 'exceed their documented rate' "$work/said" || fail "$(cat "$work/said")"

escape=$(printf '\033')
refused 'none/?c: No such file' --for 1h --json "$work/none/${escape}c"
refused 'missing value: --?c' "--${escape}c"
! small --for 1s --then "at 2s ${escape}c" >"$work/said" 2>&1 || fail "a wrong story passed"
! grep -q "$escape" "$work/said" || fail "a story controls the terminal"
refused 'none/run: No such file' --for 1h --json "$work/none/run"
refused 'none/page: No such file' --for 1h --report "$work/none/page"
"$sim" -h | grep -q -- '--nodes N .* 1 to 8192' || fail "-h does not tell the range of --nodes"

! small --story 'at 2s expect failed 1' --json "$work/run" 2>"$work/said" >&2 ||
    fail "an expectation that is not met was no failure"
grep -q '^seed 7; to reproduce:' "$work/said" || fail "a failure does not tell its seed"
