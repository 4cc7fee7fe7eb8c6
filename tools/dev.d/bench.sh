# shellcheck shell=bash
# bench: the micro benchmarks, the comparison with Redis and Valkey, and all published tables.

COUNTED=200 # calls that callgrind looks at; one of them is a whole message

# Instructions of one call, or "-" without valgrind.
instructions() {
    local out=build/callgrind.out total
    if ! have valgrind; then
        echo -
        return
    fi
    rm -f "$out"
    valgrind --tool=callgrind --callgrind-out-file="$out" --toggle-collect=micro_measured \
        "$1" --only "$2" --count "$COUNTED" >/dev/null 2>&1 || true
    total=$(sed -n 's/^\(summary\|totals\): *\([0-9]*\).*/\2/p' "$out" 2>/dev/null | tail -n 1)
    echo "${total:+$((total / COUNTED))}"
}

bench_micro() {
    local name=$1 case_name
    build/"$name" --list | while read -r case_name; do
        printf '%s  %s instructions\n' "$(build/"$name" --only "$case_name")" \
            "$(instructions "build/$name" "$case_name")"
    done
}

# The measurements beside Redis and Valkey.
bench_page() {
    python3 bench/scripts/bench.py "$@" || die "no figures (above, and in build/bench-all.log)"
}

# Debian's newest NATS is in the unstable suite. It is unpacked like the servers of peers.sh.
bench_nats() {
    local dir=peers/nats libraries package
    # shellcheck disable=SC2034 # peers_lists reads the suites
    local PEER_SUITES=(unstable)
    [ ! -x $dir/nats ] || return 0
    peers_lists
    mapfile -t libraries < <(peer_libraries unstable nats-server)
    mkdir -p $dir/root/usr/bin
    (cd $dir && quietly ../.apt/download.log peers_apt apt-get -q download nats-server \
        "${libraries[@]}") || return 1
    for package in "$dir"/*.deb; do
        dpkg-deb -x "$package" $dir/root || return 1
    done
    rm -rf "$dir"/*.deb peers/.apt
    # `tools/dev interop` would take a program named *-server for Redis or Valkey.
    mv "$dir/root/usr/"*bin/nats-server $dir/root/usr/bin/nats && peer_program $dir nats
}

# A server that cannot be fetched fails only the tables that need that server.
bench_all() {
    local services
    case " $* " in
    *" --list "* | *" --help "* | *" -h "*) ;;
    *" --derived "*) need gnuplot-nox ;;
    *)
        need_test
        mapfile -t services < <(missing_packages serf gdnsd)
        need gnuplot-nox dnsperf "${services[@]}"
        if [ ${#services[@]} -gt 0 ] && have systemctl; then # nobody wants them at the next boot
            as_root systemctl disable "${services[@]}" >/dev/null 2>&1 || true
        fi
        verb_build
        tools/dev peers || say "The tables that need a missing server will fail."
        (bench_nats) || say "The table 'nats' will fail."
        (consul_programs consul) || say "The tables 'consul' and 'changes' will fail."
        ;;
    esac
    PATH=$ROOT/$CONSUL_DIR/consul/bin:$PATH /usr/bin/python3 bench/scripts/remeasure.py "$@"
}

# Without a name the micro benchmarks and the comparison; the others only by name.
verb_bench() {
    local name
    case "${1:-}" in
    all)
        bench_all "${@:2}"
        return
        ;;
    scaling)
        need_to_try
        need gnuplot-nox
        build_to_try
        /usr/bin/python3 bench/scripts/scaling.py "${@:2}"
        [[ " $* " =~ \ (--load|--page|--help|-h) ]] || bench_all --derived
        return
        ;;
    report | compare | grow)
        need_test
        verb_build
        [[ " $* " == *" --peer "* ]] || verb_peers ""
        bench_page "$@"
        return
        ;;
    wide)
        need_to_try
        build_to_try
        /usr/bin/python3 bench/scripts/wide.py "${@:2}"
        return
        ;;
    failover)
        need_test
        verb_build
        /usr/bin/python3 tests/hosts/speed.py
        return
        ;;
    members)
        verb_bench compare idle --members "${2:-60}"
        return
        ;;
    esac
    for name in "$@"; do
        [[ " wire core ring framer " == *" $name "* ]] ||
            die "there is no benchmark '$name'; there are wire core ring framer compare" \
                "all report grow scaling members failover wide"
    done
    need_test
    verb_build
    for name in wire core ring framer; do
        [ $# -gt 0 ] && [[ " $* " != *" $name "* ]] || bench_micro "bench_$name"
    done
    [ $# -gt 0 ] || verb_bench compare
}
