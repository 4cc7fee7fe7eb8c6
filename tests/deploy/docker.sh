#!/usr/bin/env bash
# docker.sh PACKAGE BASE DIRECTORY - the image of deploy/Dockerfile is built and run by a
# Docker daemon as people run it: read-only, without capabilities, under Docker's own seccomp
# profile. It takes PACKAGE instead of compiling one, and BASE, the archive of a minimal
# Debian, instead of a registry's. The daemon is Debian's, unpacked in DIRECTORY; it changes
# no network, and ends with this script.
set -euo pipefail
PACKAGE=$1 BASE=$2 DIR=$(realpath -m "$3")
RUN=(docker run --detach --read-only --cap-drop ALL)
PASSED=0 FAILED=0
export DOCKER_HOST=unix://$DIR/docker.sock PATH=$DIR/root/usr/bin:$DIR/root/usr/sbin:$PATH

unpack() {
    local package
    [ ! -x "$DIR/root/usr/sbin/dockerd" ] || return 0
    mkdir -p "$DIR/root"
    (cd "$DIR" && apt-get -q download docker.io containerd runc) >"$DIR/download.log" 2>&1
    for package in "$DIR"/*.deb; do
        dpkg-deb -x "$package" "$DIR/root"
        rm "$package"
    done
}

# within SECONDS COMMAND...: polls until it succeeds.
within() {
    local end=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $end ] || return 1
        sleep 0.2
    done
}

daemon() {
    dockerd --bridge=none --iptables=false --ip6tables=false --ip-forward=false \
        --data-root="$DIR/data" --exec-root="$DIR/exec" --pidfile="$DIR/docker.pid" \
        --host="$DOCKER_HOST" >"$DIR/dockerd.log" 2>&1 &
    DAEMON=$!
    trap finish EXIT
    within 60 docker version || { tail -n 20 "$DIR/dockerd.log" >&2; return 1; }
}

finish() {
    docker ps --all --quiet | xargs -r docker rm --force --volumes >/dev/null || true
    kill "$DAEMON"
    wait "$DAEMON" || true
    # dockerd leaves the host's network namespace mounted, and rm cannot remove a mount point.
    ! mountpoint -q "$DIR/exec/netns/default" || umount "$DIR/exec/netns/default"
}

claim() {
    local what=$1
    shift
    if "$@"; then
        echo "ok: $what"
        PASSED=$((PASSED + 1))
    else
        echo "FAILED: $what"
        docker logs "$NODE" 2>&1 | tail -n 15 | sed 's/^/    /'
        FAILED=$((FAILED + 1))
    fi
}

# says WANTED COMMAND...: asks the node with the client of the image. With grep -q, a long reply
# would end the pipeline with SIGPIPE.
says() {
    docker exec "$NODE" redis-cli "${@:2}" | tr -d '\r' | grep -xF "$1" >/dev/null
}

healthy() { [ "$(docker inspect --format '{{.State.Health.Status}}' "$NODE")" = healthy ]; }

refuses_a_keyless_fleet() {
    local said
    ! said=$(timeout 60 docker run --rm --network none hearsay --fleet prod 2>&1) &&
        [[ $said == *"--bus-allow private"* ]]
}

rm -rf "$DIR/context"
unpack
daemon
docker import "$BASE" hearsay-base >/dev/null
mkdir -p "$DIR/context/build-package"
cp "$PACKAGE" "$DIR/context/build-package/"
sed 's,^RUN tools/dev package$,RUN ls build-package/hearsay_*.deb,' deploy/Dockerfile \
    >"$DIR/context/Dockerfile"
docker build --network host --build-arg BASE=hearsay-base -t hearsay "$DIR/context" \
    >"$DIR/build.log" 2>&1 || { tail -n 40 "$DIR/build.log" >&2; exit 1; }

NODE=$("${RUN[@]}" --network none -v hearsay:/var/lib/hearsay hearsay)
FIRST=$NODE
claim "it answers under Docker's own seccomp profile" within 60 says PONG ping
claim "Docker finds it healthy" within 60 healthy
ID=$(docker exec "$NODE" redis-cli cluster myid)

NODE=$("${RUN[@]}" --network "container:$FIRST" --security-opt seccomp=deploy/seccomp.json \
    hearsay --port 7001 --dir /var/lib/hearsay --join 127.0.0.1:6379)
claim "with its own profile it runs on io_uring" \
    within 60 says io_backend:io_uring -p 7001 info hearsay
claim "two containers meet" within 60 says cluster_known_nodes:2 -p 7001 cluster info

NODE=$FIRST
docker stop "$NODE" >/dev/null
claim "docker stop ends it cleanly" \
    [ "$(docker inspect --format '{{.State.ExitCode}}' "$NODE")" = 0 ]
NODE=$("${RUN[@]}" --network none -v hearsay:/var/lib/hearsay hearsay)
claim "its volume has its id" within 60 says "$ID" cluster myid
claim "a fleet member without a key names the option to add" refuses_a_keyless_fleet
echo "$PASSED passed, $FAILED failed"
[ $FAILED = 0 ]
