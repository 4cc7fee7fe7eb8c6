# shellcheck shell=bash
# up and down: a cluster of hearsayd nodes on loopback, for trying things out.
# Its state is in build/up: one directory per port, with nodes.conf, the log and a pid file.
# `up` always starts from nothing. HS_BUILD names a finished build to use instead of build/.

UP_BUILD=${HS_BUILD:-build}
UP_DIR=$UP_BUILD/up
UP_PORT=7000
UP_PAGE=7121 # the first node's dashboard; below the client ports if they reach that far
UP_NODES_MAX=2000
UP_SMALL_MAX=64 # more nodes get one reactor each and the default node timeout, and meet at once
UP_NODE_MB=8
UP_OPTIONS=(--cluster-node-timeout 5000 --join "127.0.0.1:$UP_PORT")

up_ctl() {
    env -u REDISCLI_AUTH -u HEARSAY_ADDR "$UP_BUILD/hearsayctl" "$@"
}

up_ports() {
    seq "$UP_PORT" $((UP_PORT + $1 - 1))
}

# Whether the pid file names a node that `up` started here. The pid may have been reused.
is_our_node() {
    local file=$1 pid exe
    read -r pid 2>/dev/null <"$file" || return 1
    [[ $pid =~ ^[0-9]+$ && /proc/$pid/cwd -ef ${file%/*} ]] || return 1
    [[ ! /proc/$pid/exe -ef $UP_BUILD/hearsayd ]] || return 0
    exe=$(readlink "/proc/$pid/exe" 2>/dev/null) || return 1 # the program was rebuilt since
    [ "${exe% (deleted)}" = "$(realpath -m "$UP_BUILD/hearsayd")" ]
}

our_nodes() {
    local file
    for file in "$UP_DIR"/*/hearsayd.pid; do
        [ ! -e "$file" ] || ! is_our_node "$file" || echo "$file"
    done
}

# Stops every node, and adds its port to STOPPED.
stop_nodes() {
    local files=() pids=() file pid i
    mapfile -t files < <(our_nodes)
    [ ${#files[@]} != 0 ] || return 0
    mapfile -t pids < <(cat "${files[@]}")
    kill -TERM "${pids[@]}" 2>/dev/null || true
    for file in "${files[@]}"; do
        read -r pid <"$file"
        for ((i = 0; i < 100; i++)); do
            is_our_node "$file" || break
            sleep 0.1
        done
        if is_our_node "$file"; then
            kill -KILL "$pid"
            say "The node in $(dirname "$file") did not stop within 10 s and was killed."
        fi
        file=${file%/*}
        STOPPED+=("${file##*/}")
    done
    rm -f "${files[@]}"
}

verb_down() {
    STOPPED=()
    if [ -d build/demo ] && /usr/bin/python3 tools/demo/demo.py stop &&
        [ -z "$(our_nodes)" ]; then
        return
    fi
    stop_nodes
    if [ ${#STOPPED[@]} = 0 ]; then
        echo "No node of this tree is running."
    elif [ ${#STOPPED[@]} -gt $UP_SMALL_MAX ]; then
        echo "Stopped ${#STOPPED[@]} nodes. Logs and nodes.conf stay in $UP_DIR/."
    else
        echo "Stopped the nodes on ports ${STOPPED[*]}. Logs and nodes.conf stay in $UP_DIR/."
    fi
}

# Prints the first of the given ports that is in use.
busy_port() {
    python3 - "$@" <<'PY'
import socket
import sys

for port in map(int, sys.argv[1:]):
    with socket.socket() as s:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            s.bind(("127.0.0.1", port))
        except OSError:
            print(port)
            break
PY
}

up_check() {
    local n=$1 busy ports=("$UP_PAGE") p free_mb
    free_mb=$(awk '/^MemAvailable:/ { print int($2 / 1024) }' /proc/meminfo)
    [ "$free_mb" -ge $((n * UP_NODE_MB)) ] ||
        die "$n nodes need $((n * UP_NODE_MB)) MB of memory, and $free_mb MB are available"
    [ -z "$(our_nodes)" ] ||
        die "a cluster from this tree is already running; stop it with 'tools/dev down'"
    for p in $(up_ports "$n"); do
        ports+=("$p" $((p + 10000)))
    done
    busy=$(busy_port "${ports[@]}")
    [ -z "$busy" ] ||
        die "port $busy is in use ('ss -ltnp sport = :$busy' names the program). Stop it first."
}

# start_nodes COUNT [HEARSAYD_OPTION...]
start_nodes() {
    local n=$1 root program port page=$UP_PAGE
    shift
    mkdir -p "$UP_DIR"
    root=$(realpath "$UP_DIR")
    program=$(realpath "$UP_BUILD/hearsayd")
    (cd "$root" && up_ports "$n" | xargs mkdir)
    for port in $(up_ports "$n"); do
        : >"$root/$port/hearsayd.log" # wait_answers may run before the node's shell does
        (cd "$root/$port" && exec setsid "$program" --port "$port" --bind 127.0.0.1 \
            --dir "$root/$port" --metrics-port "$page" "${UP_OPTIONS[@]}" "$@") \
            </dev/null >"$root/$port/hearsayd.log" 2>&1 &
        echo $! >"$root/$port/hearsayd.pid"
        page=0
        wait_answers "$port"
        (((port - UP_PORT + 1) % 100 != 0)) ||
            say "Started $((port - UP_PORT + 1)) of $n nodes."
    done
}

# Waits until the node answers. If it exits instead, its log says why.
wait_answers() {
    local port=$1 dir=$UP_DIR/$1 i error
    for ((i = 0; i < 1000; i++)); do
        sleep 0.01
        [[ $(<"$dir/hearsayd.log") != *"Ready to accept"* ]] || return 0
        # The options may have sent the log elsewhere.
        ((i < 10)) || ! error=$(up_ctl -p "$port" events --last 0 2>&1) || return 0
        if ! kill -0 "$(<"$dir/hearsayd.pid")" 2>/dev/null; then
            tail -n 5 "$dir/hearsayd.log" >&2
            die "the node on port $port did not start; the end of its log is above"
        fi
    done
    die "the node on port $port does not answer ($error); see $dir/hearsayd.log"
}

# News of joins is batched only if the joins come together. Distinct epochs spare the collisions.
meet_at_once() {
    python3 - $UP_PORT "$1" <<'PY'
import socket
import sys

first, n = map(int, sys.argv[1:])
commands = [(first + i, f"CLUSTER SET-CONFIG-EPOCH {i + 1}") for i in range(n)]
commands += [(first + i, f"CLUSTER MEET 127.0.0.1 {first}") for i in range(1, n)]
for port, command in commands:
    with socket.create_connection(("127.0.0.1", port), 60) as s:
        s.sendall(command.encode() + b"\r\n")
        reply = s.makefile().readline().strip()
    if reply != "+OK":
        sys.exit(f"The node on port {port} answered {command} with: {reply}")
PY
}

# Six nodes are the fewest that give three masters a replica each.
form_cluster() {
    local n=$1
    up_ctl -p $UP_PORT create --nodes "$n" --replicas $((n >= 6)) --wait 10m --yes \
        >"$UP_DIR/create.log" ||
        die "hearsayctl create failed (see above). The logs are $UP_DIR/*/hearsayd.log"
}

print_view() {
    local n=$1
    up_ctl -p $UP_PORT status || true
    cat <<NEXT

The cluster is running on client ports $UP_PORT to $((UP_PORT + n - 1)). Things to try:
  Open the dashboard:  http://127.0.0.1:$UP_PAGE/
  Stop a master:       kill \$(cat $UP_DIR/$((UP_PORT + 1 % n))/hearsayd.pid)
  Check the cluster:   $UP_BUILD/hearsayctl -p $UP_PORT status
  Follow its events:   $UP_BUILD/hearsayctl -p $UP_PORT events --follow
  Stop all nodes:      tools/dev down
NEXT
}

# A failure on the way leaves no node running.
up_undo() {
    local status=$?
    trap - EXIT
    if [ $status != 0 ]; then
        STOPPED=()
        stop_nodes
        [ ${#STOPPED[@]} = 0 ] || say "Stopped the ${#STOPPED[@]} nodes that were started."
    fi
    exit $status
}

verb_up() {
    local n=${1:-6}
    if ! [[ $n =~ ^[0-9]{1,4}$ ]] || [ "$n" -lt 1 ] || [ "$n" -gt $UP_NODES_MAX ]; then
        die "up takes a number of nodes from 1 to $UP_NODES_MAX, not '$n'"
    fi
    shift || true
    [ $((UP_PORT + n)) -le $UP_PAGE ] || UP_PAGE=$((UP_PORT - 1))
    [ "$n" -le $UP_SMALL_MAX ] || UP_OPTIONS=(--reactors 1)
    up_check "$n"
    if [ -z "${HS_BUILD:-}" ]; then
        need_to_try
        build_to_try
    fi
    rm -rf "$UP_DIR"
    trap up_undo EXIT
    trap 'exit 130' INT TERM
    start_nodes "$n" "$@"
    [ "$n" -le $UP_SMALL_MAX ] || meet_at_once "$n" || die "the nodes could not be introduced"
    form_cluster "$n"
    print_view "$n"
}
