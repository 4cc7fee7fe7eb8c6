#!/bin/sh
# run.sh - searches the Spin models in this directory, whole.
#
# Each model must have no error, and each of its seeded bugs must violate an assertion.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
status=0

# search ERRORS MODEL [DEFINITION...]
search() {
    errors=$1 model=$2
    shift 2
    touch "$model.searched"
    spin "$@" -a "$here/$model" >out 2>&1 || { cat out; exit 1; }
    # Compiling takes longer than finding a bug, so only a whole search is optimised.
    "${CC:-cc}" -w "-O$((1 - errors))" -DSAFETY -DNOFAIR -o pan pan.c
    ./pan -w22 >out 2>&1 || true
    if grep -q "errors: $errors\$" out && ! grep -q 'too small' out &&
        { [ "$errors" -eq 0 ] || grep -q 'assertion violated' out; }; then
        echo "ok $model $*: $errors errors, $(awk '/states, stored/ { print $1 }' out) states"
    else
        echo "FAILED $model $*: expected $errors errors"
        cat out
        status=1
    fi
}

search 0 ring.pml
search 1 ring.pml -DLATE_LOAD

# lease GUARDS WITNESSES REVOKERS BUG...
lease() {
    guards=$1 witnesses=$2 revokers=$3
    shift 3
    for bug in 0 "$@"; do
        search "$([ "$bug" = 0 ] && echo 0 || echo 1)" lease.pml -DGUARDS="$guards" \
            -DWITNESSES="$witnesses" -DREVOKERS="$revokers" -DBUG="$bug"
    done
}

lease 3 1 1 NO_WITNESS NO_MAJORITY
lease 1 2 1 ONE_WITNESS NO_WAIT LATE_OPEN BROKEN_PROMISE UNSAVED HASTY_DISARM DISARMED_REVOKED
lease 1 1 1 UNENFORCED STALE_TERMS TIMED_REOPEN TIMED_PROMISE NO_DOUBT LOST_FILE EARLY_CHECK \
    BLIND_CHECK NO_OBJECTION NO_ROUND
lease 1 1 2 EARLY_RELEASE SHARED_RELEASE LATE_ORDER
for model in "$here"/*.pml; do
    [ -e "${model##*/}.searched" ] || { echo "FAILED: run.sh does not search $model"; status=1; }
done
exit $status
