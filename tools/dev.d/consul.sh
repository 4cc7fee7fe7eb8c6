# shellcheck shell=bash
# consul: the Consul API against Consul itself, and its real clients.

CONSUL_DIR=build/consul

consul_programs() {
    local name
    for name in "$@"; do
        [ -x "$CONSUL_DIR/$name/bin/$name" ] || conda_install "$CONSUL_DIR/$name" "$name" ||
            die "cannot install $name from conda-forge"
        PATH=$ROOT/$CONSUL_DIR/$name/bin:$PATH
    done
}

verb_consul() {
    local file
    need_test
    build_to_try
    consul_programs consul
    if [ "${1:-}" = bench ]; then
        /usr/bin/python3 tests/consul/benchmark.py "${@:2}"
        /usr/bin/python3 tests/consul/watch_benchmark.py "${@:2}"
        return
    fi
    need python3-consul2 nginx nftables
    consul_programs traefik prometheus # Debian's Prometheus has no Consul discovery
    consul_programs vault nomad
    npm_install $CONSUL_DIR/npm tests/consul/package.json
    export NODE_PATH=$ROOT/$CONSUL_DIR/npm/node_modules
    for file in tests/consul/test_*.py; do
        /usr/bin/python3 "$file" || die "$file has failed"
    done
}
