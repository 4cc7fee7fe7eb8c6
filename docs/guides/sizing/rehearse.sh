#!/bin/bash
# Rehearses a fleet on one machine: a start in batches, a check, a crash and planned restarts.
#
#   bash rehearse.sh CONFIGURATION MEMBERS
#
# The members use the ports from 7101 on loopback, and the flags for shared hosts. The programs
# must be on PATH. Ctrl-C stops all members.
set -eu

if [ $# != 2 ] || ! [[ $2 =~ ^[1-9][0-9]*$ ]] || (($2 < 12 || $2 > 1000)); then
    echo "usage: bash rehearse.sh CONFIGURATION MEMBERS, with 12 to 1000 members" >&2
    exit 2
fi
conf=$(realpath -e "$1") members=$2 home=$(mktemp -d)
export HEARSAY_ADDR=127.0.0.1:7101
cd "$home"
trap 'cat host-*/pid 2>/dev/null | xargs -r kill; echo "The logs are in $home."' EXIT

await() {
    local deadline=$((SECONDS + 300))
    until "$@" &>/dev/null; do
        ((SECONDS < deadline)) || { echo "Not within 300 s: $*" >&2; exit 1; }
        sleep 0.2
    done
}

shows() {
    hearsayctl "${@:2}" | grep "$1"
}

# Starts a batch, and waits until each of its members has the member list.
start() {
    local i
    for i; do
        mkdir -p "host-$i"
        hearsayd "$conf" --name "host-$i" --availability-zone "zone-$((i % 3))" \
            --join 127.0.0.1:{7101..7106} --port $((7100 + i)) --bind 127.0.0.1 \
            --dns-port 0 --metrics-port 0 --service web 8080 none \
            --cluster-node-timeout 5s --gossip-interval "$members" \
            --dir "host-$i" --pidfile pid --logfile log --daemonize yes
    done
    for i; do await hearsayctl -p $((7100 + i)) services --summary; done
}

echo "== Start six seeds, and then batches of 50"
start {1..6}
while read -ra batch; do start "${batch[@]}"; done < <(seq 7 "$members" | xargs -n 50)
await shows "^Nodes: *$members\$" status
await shows "^web *$members *$members " services --summary
hearsayctl services --summary
hearsay-bench --mode check --target $HEARSAY_ADDR --members "$members" --rate 10 --within 5s \
    --duration 5s

echo "== Crash one member"
kill -9 "$(cat host-9/pid)"
await shows host-9 members --state fail
hearsayctl status || echo "fleet-tolerate-failed does not cover this loss."

echo "== Start that member again, and restart three others"
for i in 10 11 12; do
    kill -USR2 "$(cat host-$i/pid)"
    await test ! -e host-$i/pid
done
start 9 10 11 12
await shows "all members" status
hearsayctl status
