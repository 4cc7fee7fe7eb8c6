# shellcheck shell=bash
# consul: the Consul API against Consul itself, its real clients, and version 1.4.

CONSUL_DIR=build/consul

consul_programs() {
    local name
    for name in "$@"; do
        [ -x "$CONSUL_DIR/$name/bin/$name" ] || conda_install "$CONSUL_DIR/$name" "$name" ||
            die "cannot install $name from conda-forge"
        PATH=$ROOT/$CONSUL_DIR/$name/bin:$PATH
    done
}

# The last release without the Consul API. The benchmark needs an optimised build.
build_hearsayd_1_4() {
    local dir=$CONSUL_DIR/$RELEASE_1_4
    [ ! -x "$dir/build/hearsayd" ] || return 0
    unpack_release "$RELEASE_1_4" "$dir"
    cmake -S "$dir" -B "$dir/build" -G Ninja -DBUILD_TESTING=OFF >/dev/null
    cmake --build "$dir/build" --target hearsayd -- --quiet
}

verb_consul() {
    local file
    need_test
    build_to_try
    consul_programs consul
    build_hearsayd_1_4
    export HS_OTHER_HEARSAYD=$ROOT/$CONSUL_DIR/$RELEASE_1_4/build/hearsayd
    if [ "${1:-}" = bench ]; then
        /usr/bin/python3 tests/consul/benchmark.py "${@:2}"
        return
    fi
    need python3-consul2
    consul_programs traefik prometheus # Debian's Prometheus has no Consul discovery
    consul_programs vault nomad
    npm_install $CONSUL_DIR/npm tests/consul/package.json
    export NODE_PATH=$ROOT/$CONSUL_DIR/npm/node_modules
    for file in tests/consul/test_*.py; do
        /usr/bin/python3 "$file" || die "$file has failed"
    done
}
