#!/bin/sh
# one_fault.sh SIMULATOR [SEEDS]: a settled fleet keeps its promises through any single fault.
# docs/reference/promises.md rests on this list. Each run has one fault, and then its repair.
set -eu

runs=0 failed=0
for seed in $(seq "${2:-1}"); do
    for nodes in 3 7 20; do
        # The seed moves the fault within a beat, and chooses its member and its length.
        one=$((seed % nodes)) half=$((nodes / 2))-$((nodes - 1))
        at=$((20000 + seed * 137 % 1000)) ms=$((1 + seed * 18541 % 30000))
        end="at $((at + ms))ms"
        for fault in "kill $one; $end heal" "unplug $one; $end heal" "unplug $half; $end heal" \
            "pause $one for ${ms}ms" "partition $one; $end heal network" \
            "partition $half; $end heal network" "flunk $one; $end pass $one" \
            "leave $one" "upgrade $one for $((ms / 2))ms" "upgrade all for $((ms / 4))ms"; do
            story="nodes $nodes; fleet 1h; timeout 3s; seed $seed; at 0s pass all"
            story="$story; register $one as primary; at ${at}ms $fault"
            story="$story; at $((at + ms + 60000))ms expect listed"
            runs=$((runs + 1))
            if ! "$1" --quiet --story "$story"; then
                echo "$1 --story '$story'"
                failed=$((failed + 1))
            fi
        done
    done
done
echo "$runs runs, $failed failed"
[ $failed = 0 ]
