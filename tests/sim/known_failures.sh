#!/bin/sh
# known_failures.sh SIMULATOR: each seed of known-failures.txt still fails, with its complaint.
set -eu

status=0
while read -r seed complaint; do
    case $seed in '#'* | '') continue ;; esac
    if said=$("$1" --many 1 --whole --seed-from "$seed"); then
        echo "$seed passes. After a fix, move it to seeds.txt. If only the timing has changed,"
        echo "replace it with a seed that fails."
        status=1
    elif ! echo "$said" | head -n 1 | grep -F "$complaint"; then
        echo "$seed should fail with '$complaint', but: $said"
        status=1
    fi
done <"$(dirname "$0")/known-failures.txt"
exit $status
