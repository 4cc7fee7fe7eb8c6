#!/usr/bin/env bash
# installed.sh BUILD - `cmake --install` puts everything below its prefix, a new directory, while
# the rest of the disk is read-only. A node and a fleet then run from there, without the checkout.
# Needs namespaces of its own for mounts and network: unshare --mount --net.
set -euo pipefail
BUILD=$(realpath "$1") DIR=/dev/shm PORT=6379
CHECKOUT=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
VERSION=$(<"$BUILD/version.txt")

fail() {
    echo "installed: $*" >&2
    exit 1
}

ask() {
    local reply
    exec 3<>"/dev/tcp/127.0.0.1/$PORT" || return 1
    printf '%s\r\n' "$*" >&3
    IFS= read -r -t 30 reply <&3 && exec 3>&- && echo "${reply%$'\r'}"
}

ip link set lo up
mount -t tmpfs prefix $DIR
mount --bind "$BUILD" "$BUILD"
mount -o remount,bind,ro /
! touch /usr/outside 2>/dev/null || fail "the rest of the disk can be written"
cmake --install "$BUILD" --prefix "$DIR/there" >"$DIR/install.log"

cd "$DIR"
cp "$CHECKOUT/tests/deploy/installed_fleet.sh" .
mount -t tmpfs hidden "$CHECKOUT"
mkdir state
grep -q "^ExecStart=$DIR/there/bin/hearsayd $DIR/there/etc/hearsay/hearsay.conf" \
    there/lib/systemd/system/hearsayd.service || fail "the unit does not start what is installed"
grep -q "cluster-key-file $DIR/there/etc/hearsay/fleet.key" there/etc/hearsay/fleet.conf ||
    fail "fleet.conf names a key file outside the prefix"
for program in hearsay-bench hearsay-sim hearsay-decode; do
    "there/bin/$program" --help >/dev/null
done
there/bin/hearsayd there/etc/hearsay/hearsay.conf --dir "$DIR/state" >log 2>&1 &
for ((i = 0; i < 300; i++)); do
    [ "$(ask PING 2>/dev/null)" != +PONG ] || break
    sleep 0.1
done
[ "$(ask PING)" = +PONG ] || fail "the node does not answer: $(tail -n 5 log)"
kill %1
wait %1 || fail "the node does not stop cleanly: $(tail -n 5 log)"
[ -s state/nodes.conf ] || fail "the node has saved nothing"
PATH=$DIR/there/bin:$PATH ./installed_fleet.sh "$DIR/there/etc/hearsay/fleet.conf" "$VERSION"
