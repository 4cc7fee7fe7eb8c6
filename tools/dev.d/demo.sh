# shellcheck shell=bash
# The demos, and guards beside real servers: trials runs their tests, and figures measures them.

DEMO_PORTS="7000 7001 7002 7003 7004 7005 7100 7101 7102"

verb_demo() {
    local port ports=() busy
    case ${1:-} in
    "" | --stay) ;;
    cluster | fleet)
        need_to_try
        [ "$1" != fleet ] || need haproxy
        [ -x build/hearsayd ] || say "Building hearsay. The first build takes about two minutes."
        build_to_try
        exec /usr/bin/python3 "tools/demo/demo_$1.py" "${@:2}"
        ;;
    *) die "demo: unknown option '$1'; use 'demo cluster', 'demo fleet', 'demo' or 'demo --stay'" ;;
    esac
    need_to_try
    for port in $DEMO_PORTS; do
        ports+=("$port" $((port + 10000)))
    done
    busy=$(busy_port "${ports[@]}" 7200 7201 7202) # the guards' dashboards
    [ -z "$busy" ] ||
        die "port $busy is in use. 'tools/dev down' stops this tree's demo or cluster;" \
            "'ss -ltnp sport = :$busy' shows any other program that uses the port."
    build_to_try
    /usr/bin/python3 tools/demo/demo.py "$@"
}

# stock_servers [VERSION|all]: the programs of that version, such as 7.0 or valkey-8.1.
stock_servers() {
    local wanted=$1 server version found=()
    while read -r server; do
        version=$("$server" --version |
            sed -E 's/^(Redis|Valkey).* v=([0-9]+\.[0-9]+).*/\L\1-\2/')
        case $wanted in
        all | "$version" | "${version#*-}") found+=("$server") ;;
        esac
    done < <(command -v redis-server && find -L "$ROOT/peers" -maxdepth 2 -type f -executable \
        \( -name redis-server -o -name valkey-server \) 2>/dev/null | LC_ALL=C sort)
    [ ${#found[@]} -gt 0 ] ||
        die "there is no server of version '$wanted'; 'tools/dev peers' fetches other versions"
    printf '%s\n' "${found[@]}"
}

# for_servers PROGRAM [VERSION|all] [ARGUMENTS...]
for_servers() {
    local program=$1 version=7.0 servers
    shift
    if [[ ${1:-} =~ ^(all|([a-z]+-)?[0-9]+\.[0-9]+)$ ]]; then
        version=$1
        shift
    fi
    need_test
    servers=$(stock_servers "$version")
    verb_build
    # shellcheck disable=SC2086 # a path a line, none with spaces
    "$program" $servers "$@"
}

verb_trials() {
    for_servers tests/guard/trials.py "$@"
}

verb_hosts() {
    for_servers tests/hosts/figures.py "$@"
}

verb_figures() {
    for_servers tests/guard/figures.py "$@"
}
