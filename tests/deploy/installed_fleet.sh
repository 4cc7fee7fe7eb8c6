#!/usr/bin/env bash
# installed_fleet.sh FLEET_CONF VERSION - the programs on PATH print VERSION, and three members
# with the installed fleet.conf form a fleet. The current directory gets their files.
set -euo pipefail
trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT

for program in hearsayd hearsayctl hearsay-bench hearsay-sim hearsay-decode; do
    read -r _ version _ <<<"$($program --version)"
    [ "$version" = "$2" ] || { echo "$program prints $version, not $2" >&2; exit 1; }
done

(umask 077 && hearsayctl keygen >fleet.key)
for port in 7391 7392 7393; do
    mkdir $port
    hearsayd "$1" --port $port --dir $port --cluster-key-file "$PWD/fleet.key" \
        --join 127.0.0.1:7391 --service web $port none >$port.log 2>&1 &
done
until [ "$(hearsayctl -p 7393 services web 2>&1 | grep -c passing)" = 3 ]; do
    [ $SECONDS -lt 60 ] || { tail -n 5 ./*.log >&2; exit 1; }
    sleep 0.2
done
echo "Three members of version $2 have formed a fleet."
