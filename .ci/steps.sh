# shellcheck shell=bash
# Runs named steps one after another, and ends with their times and one summary. A failed step does
# not stop the later steps.

# shellcheck source=tools/dev.d/common.sh
. tools/dev.d/common.sh

export HS_SKIPS=declared # a skip that the test has not declared is a failure
trap 'echo "$TABLE$WHY"; exit 130' INT # an interrupted job must not start the next job
LOGS=build/logs
PASSED=0 FAILED=0 SKIPPED=0 TABLE='' WHY='' CHOSEN=() KNOWN=()

# why_failed LOG: the lines that name what failed, because only the end of a long log may be kept.
# Without such lines it prints the last lines, which show a broken build or a timeout.
why_failed() {
    grep -E ': FAILED|^ *FAILED:? |^(FAIL|ERROR|timeout): ' "$1" | tail -n 20 | grep . ||
        tail -n 5 "$1"
}

# logged NAME LOG COMMAND...: adds the counts of the command's last summary line to the totals. A
# command without such a line counts as one test.
logged() {
    local name=$1 log=$2 status=0 started=$SECONDS counts passed failed skipped
    echo "== $name"
    "${@:3}" </dev/null 2>&1 | tee --ignore-interrupts "$log" || status=1
    counts=$(grep -Ex '[0-9]+ passed, [0-9]+ failed(, [0-9]+ skipped)?' "$log" | tail -n 1) || true
    read -r passed failed skipped <<<"${counts//[^0-9 ]/}"
    : "${passed:=$((1 - status))}" "${failed:=0}" "${skipped:=0}"
    [ "$status" = 0 ] || [ "$failed" != 0 ] || failed=1
    PASSED=$((PASSED + passed)) FAILED=$((FAILED + failed)) SKIPPED=$((SKIPPED + skipped))
    TABLE+=$(printf '\n%-14s %6d passed %4d failed %4d skipped %6d s' "$name" "$passed" \
        "$failed" "$skipped" $((SECONDS - started)))
    [ "$failed" = 0 ] || WHY+=$(why_failed "$log" | cut -c -400 | sed "s/^ */$name: /; 1s/^/\n/")
}

# step NAME COMMAND...: a part of a job. Its output goes to the job's log.
step() {
    local log
    log=$(mktemp)
    logged "$1" "$log" "${@:2}"
    rm -f "$log"
}

# limited SECONDS COMMAND...: timeout starts a process group, which the terminal's interrupt does
# not reach. The shell makes a background command ignore interrupts, and env undoes that.
# Through cat, the limit also ends the wait for a leftover process that keeps the output open.
limited() (
    # shellcheck disable=SC2016 # the inner shell expands the command
    env --default-signal=INT,QUIT timeout --verbose --kill-after 30 "$1" \
        bash -o pipefail -c '"$@" 2>&1 | cat' job "${@:2}" &
    trap 'kill $!' INT TERM HUP
    wait $!
)

# job NAME SECONDS COMMAND...: runs unless CHOSEN names only other jobs. A job needs no earlier
# job, and has its own log and time limit.
job() {
    KNOWN+=("$1")
    [ ${#CHOSEN[@]} = 0 ] || [[ " ${CHOSEN[*]} " == *" $1 "* ]] || return 0
    mkdir -p "$LOGS"
    logged "$1" "$LOGS/$1.log" limited "${@:2}"
}

# choose SCRIPT [JOB... | --list]: refuses an unknown job before any job runs.
choose() {
    local name known
    CHOSEN=("${@:2}")
    [[ ${#CHOSEN[@]} != 0 && ${CHOSEN[*]} != --list ]] || return 0
    known=$("$1" --list | paste -sd ' ')
    for name in "${CHOSEN[@]}"; do
        [[ " $known " == *" $name "* ]] || die "there is no job '$name'; there are $known"
    done
}

finish() {
    if [ "${CHOSEN[*]}" = --list ]; then
        printf '%s\n' "${KNOWN[@]}"
        return
    fi
    printf '%s\n%-14s %46d s%s\n' "$TABLE" total "$SECONDS" "$WHY"
    summary $PASSED $FAILED $SKIPPED
    [ $FAILED = 0 ]
}
