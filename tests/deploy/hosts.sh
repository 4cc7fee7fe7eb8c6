#!/usr/bin/env bash
# hosts.sh unpack|play|inventories|upgrade PACKAGE BASE DIRECTORY - the role puts PACKAGE on two
# empty hosts, makes them one cluster, and changes its configuration while it works.
# Then the role makes them a fleet. With the Debian package, four more hosts follow in batches.
# PACKAGE may also be the binary archive, whose hosts have no package manager and no redis-cli.
# The hosts are containers booted from BASE, the archive of a minimal Debian. "unpack" needs
# the mirror; "play" a network namespace of its own (unshare --net), which the hosts are in.
# "inventories" replaces "play": four hosts with names and a second network form a fleet, and runs
# fail and are repeated. HS_ANSIBLE names another ansible-playbook.
# hosts_upgrade.sh describes "upgrade".
set -euo pipefail
WHAT=$1 PACKAGE=$(realpath "$2") BASE=$(realpath "$3") DIR=$(realpath -m "$4")
PLAYBOOK=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../deploy/ansible/hearsay.yml")
HOSTS="1 2 3 4 5 6" BOOT_S=120 LATER_S=60
KIND=deb PREFIX=usr INSTANCE=
[[ $PACKAGE == *.deb ]] || KIND=archive PREFIX=usr/local HOSTS="1 2"
[ "$WHAT" != inventories ] || HOSTS="1 2 3 4" INSTANCE=fleet
[ "$WHAT" != upgrade ] || HOSTS="1 2"
SMALL_FLEET=(-e hearsay_fleet=prod -e hearsay_dns_port=53 -e '{"hearsay_services": ["web 80 none"]}'
    -e hearsay_consul_port=8500 -e hearsay_consul_register=true -e hearsay_consul_token=secret)

fail() {
    echo "hosts: $*" >&2
    exit 1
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

# What Ansible asks of a host, and what the package and the role would fetch there.
prepare_for_deb() {
    chroot "$DIR/1" apt-get -q install -y --no-install-recommends python3-apt redis-tools \
        iproute2 &&
        chroot "$DIR/1" apt-get -q satisfy -y --no-install-recommends \
            "$(dpkg-deb -f "$PACKAGE" Depends)"
}

prepare_for_archive() {
    chroot "$DIR/1" apt-get -q install -y --no-install-recommends python3 &&
        rm "$DIR/1"/usr/bin/{apt,dpkg}*
}

unpack() {
    local n
    rm -rf "$DIR"
    mkdir -p "$DIR/1"
    tar -C "$DIR/1" -xf "$BASE"
    {
        chroot "$DIR/1" apt-get -q update
        prepare_for_$KIND
    } >"$DIR/apt.log" 2>&1 || { tail -n 20 "$DIR/apt.log" >&2; fail "apt-get failed (above)"; }
    for n in ${HOSTS#1 }; do
        cp -a "$DIR/1" "$DIR/$n"
    done
}

# Each has control groups of its own, since no systemd shares one.
boot() {
    local group
    for group in /sys/fs/cgroup/systemd /sys/fs/cgroup/unified /sys/fs/cgroup; do
        [ -e $group/cgroup.procs ] || continue
        mkdir -p "$group/hearsay-$1"
        echo $BASHPID >"$group/hearsay-$1/cgroup.procs"
    done
    exec systemd-nspawn -q -D "$DIR/$1" -M "node-$1" --network-bridge=hosts --register=no \
        --keep-unit -b </dev/null >"$DIR/boot-$1.log" 2>&1
}

# enter HOST NAMESPACES COMMAND...
enter() {
    nsenter --target "$(ps -o pid= --ppid "$(cat "$DIR/$1.pid")" | tr -d ' ')" "${@:2}"
}

# What Ansible takes for ssh: the last words are a host and a command.
be_ssh() {
    cat >"$DIR/ssh" <<SSH
#!/bin/bash
exec "$0" enter "$PACKAGE" "$BASE" "$DIR" "\${@: -2}"
SSH
    chmod +x "$DIR/ssh"
    echo 'hearsay_password: two words' >"$DIR/password.yml"
}

start() {
    local n
    ip link set lo up
    ip link add hosts type bridge
    ip link set hosts up
    trap finish EXIT
    for n in $HOSTS; do
        boot "$n" &
        echo $! >"$DIR/$n.pid"
    done
    for n in $HOSTS; do
        within $BOOT_S enter "$n" --all systemctl is-active multi-user.target ||
            fail "host $n does not boot: $(tail "$DIR/boot-$n.log")"
        enter "$n" --net ip addr add "10.0.0.$n/24" dev host0
        enter "$n" --net ip link set host0 up
    done
}

finish() {
    local n
    for n in $HOSTS; do
        kill "$(cat "$DIR/$n.pid")" || true
    done
    wait
    for n in $HOSTS; do
        find /sys/fs/cgroup -maxdepth 2 -name "hearsay-$n" -prune \
            -exec find {} -depth -type d -delete \; || true
    done
}

ask() { # ask HOST COMMAND...
    enter "$1" --net env REDISCLI_AUTH="two words" redis-cli "${@:2}" | tr -d '\r'
}

says() { # says HOST WANTED COMMAND...
    ask "$1" "${@:3}" | grep -xF "$2" >/dev/null
}

# run_playbook [ARGUMENTS...]: the playbook, as its page says.
run_playbook() {
    ANSIBLE_SSH_EXECUTABLE=$DIR/ssh ANSIBLE_SSH_TRANSFER_METHOD=piped ANSIBLE_HOST_KEY_CHECKING=no \
        ANSIBLE_PIPELINING=yes "${HS_ANSIBLE:-ansible-playbook}" -i "$DIR/hosts" "$PLAYBOOK" \
        -e "hearsay_$KIND=$PACKAGE" -e "@$DIR/password.yml" "$@" \
        >"$DIR/play.log" 2>&1
}

apply() {
    run_playbook "$@" || { tail -n 40 "$DIR/play.log" >&2; fail "the playbook fails (above)"; }
}

# Another package of the same version.
built_anew() {
    rm -rf "$DIR/anew"
    if [ $KIND = deb ]; then
        dpkg-deb -R "$PACKAGE" "$DIR/anew"
        echo again >"$DIR/anew/usr/share/hearsay/again"
        dpkg-deb --root-owner-group -b "$DIR/anew" "$DIR/anew.deb" >/dev/null
    else
        mkdir "$DIR/anew"
        tar -xzf "$PACKAGE" -C "$DIR/anew" --strip-components=1
        echo again >"$DIR/anew/share/hearsay/again"
        tar -czf "$DIR/anew.archive" -C "$DIR" anew
    fi
}

play() {
    be_ssh
    echo '[hearsay]' >"$DIR/hosts"
    printf 'node-%s ansible_host=10.0.0.%s ansible_user=root\n' 1 1 2 2 >>"$DIR/hosts"
    start
    apply --check
    [ ! -e "$DIR/1/$PREFIX/bin/hearsayd" ] || fail "--check installs the package"
    apply
    within $LATER_S says 1 cluster_known_nodes:2 cluster info || fail "the hosts do not meet"
    ask 1 cluster addslotsrange 0 16383 >/dev/null
    within $LATER_S says 2 OK cluster replicate "$(ask 1 cluster myid)" || fail "no replica"
    within $LATER_S says 2 cluster_state:ok cluster info || fail "the cluster is not whole"
    apply
    grep -q 'node-1 .* changed=0 ' "$DIR/play.log" || fail "a second run changes something"
    built_anew
    apply --check -e "hearsay_$KIND=$DIR/anew.$KIND" -e '{"hearsay_extra": ["loglevel verbose"]}'
    ! grep -q 'changed=0 ' "$DIR/play.log" || fail "--check shows no change"
    [ "$(hosts_with 'loglevel verbose')" = 0 ] || fail "--check changes the configuration"
    apply -v -e '{"hearsay_extra": ["loglevel verbose"]}'
    grep -A 1 'Remember the hosts of each' "$DIR/play.log" | grep -q ^ok || fail "there is no plan"
    grep -q "10.0.0.2:6379 is the master now" "$DIR/play.log" || fail "no slots were handed over"
    within $LATER_S says 1 verbose config get loglevel || fail "the new line is not in force"
    within $LATER_S says 1 cluster_state:ok cluster info || fail "the cluster is not whole again"
    if [ $KIND = deb ]; then
        hold_package_lock 1 &
    fi
    apply -e "hearsay_$KIND=$DIR/anew.$KIND" -e '{"hearsay_extra": ["loglevel verbose"]}'
    [ -s "$DIR/1/$PREFIX/share/hearsay/again" ] ||
        fail "another build of that version is not installed"
    become_a_fleet
    if [ $KIND = deb ]; then
        grow_in_batches
    else
        upgrade_from_archives
    fi
}

upgrade_from_archives() {
    local fleet=("${SMALL_FLEET[@]}" -e "hearsay_keys=$KEY")
    ! run_playbook "${fleet[@]}" -e hearsay_archive= || fail "a host gets both kinds of package"
    grep -A 1 'does not get both' "$DIR/play.log" | grep -q ^fatal || fail "$(tail "$DIR/play.log")"
    echo damaged >"$DIR/anew/lib/hearsay/libcurl.so.4"
    tar -czf "$DIR/damaged.archive" -C "$DIR" anew
    ! run_playbook "${fleet[@]}" -e "hearsay_archive=$DIR/damaged.archive" ||
        fail "the playbook accepts an archive that cannot run"
    enter 1 --all hearsayd --version >/dev/null || fail "a refused archive replaces files"
    apply "${fleet[@]}"
    enter 2 --all journalctl -q -u hearsayd | grep 'Restored the previous' >/dev/null ||
        fail "an upgrade is not a planned restart"
    both_have passing services || fail "an upgrade loses an instance"
}

# Holds the lock until the role's apt-get has waited for two seconds.
hold_package_lock() {
    enter "$1" --all timeout $BOOT_S python3 -c '
import fcntl, subprocess, time
with open("/var/lib/dpkg/lock-frontend", "w") as lock:
    fcntl.lockf(lock, fcntl.LOCK_EX)
    while subprocess.run(["pgrep", "-x", "apt-get"], capture_output=True).returncode:
        time.sleep(0.1)
    time.sleep(2)'
}

both_have() { # both_have PATTERN HEARSAYCTL_COMMAND
    [ "$(enter 2 --all env REDISCLI_AUTH="two words" hearsayctl "$2" | grep -c "$1")" = 2 ]
}

become_a_fleet() {
    local n new pid
    local fleet=(-e "hearsay_$KIND=$DIR/anew.$KIND" "${SMALL_FLEET[@]}")
    for n in 1 2; do
        enter "$n" --all sh -c 'systemctl stop hearsayd && rm /var/lib/hearsay/nodes.conf'
    done
    KEY=$(enter 1 --all hearsayctl keygen) new=$(enter 1 --all hearsayctl keygen)
    apply "${fleet[@]}" -e "hearsay_keys=$KEY"
    within $LATER_S both_have passing services || fail "the hosts do not form a fleet"
    pid=$(enter 1 --all systemctl show -P MainPID hearsayd)
    ! run_playbook "${fleet[@]}" -e "hearsay_keys=$KEY" -e hearsay_instance=fleet ||
        fail "a host gets a second member"
    grep -A 1 'No other unit' "$DIR/play.log" | grep -q ^fatal || fail "$(tail "$DIR/play.log")"
    apply "${fleet[@]}" -e "{\"hearsay_keys\": \"$KEY\\n$new\"}"
    within $LATER_S both_have ' 2 of 2 ' keys || fail "the second key is not loaded"
    [ "$(enter 1 --all systemctl show -P MainPID hearsayd)" = "$pid" ] ||
        fail "a new key restarts the node"
}

# The number of hosts in each batch of the last run, in their order.
batches() {
    awk '/^TASK/ { if (n) print n; n = 0; is_counted = /The package is on the host/ }
        is_counted && /^(ok|changed):/ { n++ }' "$DIR/play.log" | paste -sd ' '
}

hosts_with() { # hosts_with TEXT: counts the hosts whose configuration has the text
    grep -lF "$1" "$DIR"/?/etc/hearsay/"${INSTANCE:-hearsay}".conf | wc -l
}

# The seeds are last in the inventory, and new. The service's check probes the member's own port.
grow_in_batches() {
    local n fleet=(-e "hearsay_$KIND=$DIR/anew.$KIND" -e "hearsay_keys=$KEY")
    {
        echo '[hearsay]'
        for n in $HOSTS; do
            echo "node-$n ansible_host=10.0.0.$n ansible_user=root hearsay_zone=z$((n % 3))"
        done
        printf '%s\n' '[hearsay_seeds]' node-5 node-6 '[hearsay:vars]' hearsay_fleet=prod \
            'hearsay_batches=[1, "50%"]' 'hearsay_services=["web 6379 tcp"]'
    } >"$DIR/hosts"
    apply "${fleet[@]}"
    [ "$(batches)" = "1 1 1 2 1" ] || fail "the batches have these sizes: $(batches)"
    [ "$(hosts_with 'join 10.0.0.5:6379 10.0.0.6:6379')" = 6 ] || fail "the hosts have other seeds"
    within $LATER_S says 3 cluster_known_nodes:6 cluster info || fail "the fleet is not whole"
    apply "${fleet[@]}" --limit node-3
    grep -q 'node-3 .* changed=0 ' "$DIR/play.log" || fail "--limit changes the seeds"

    # The run stops between the new configuration and the restart.
    local verbose=("${fleet[@]}" --limit node-3 -e '{"hearsay_extra": ["loglevel verbose"]}')
    ! run_playbook "${verbose[@]}" -e hearsay_fleet_drop_in=/missing ||
        fail "the playbook accepts a missing drop-in"
    [ "$(hosts_with 'loglevel verbose')" = 1 ] || fail "the run stops before the configuration"
    apply "${verbose[@]}"
    says 3 verbose config get loglevel || fail "the next run omits the restart"

    # The check of every member but the seeds would fail.
    ! run_playbook "${fleet[@]}" --limit '!hearsay_seeds' -e hearsay_wait_seconds=5 \
        -e '{"hearsay_services": ["web 81 tcp"], "hearsay_batches": [2]}' ||
        fail "the playbook accepts a failing service"
    grep -q 'passed before, and fail: web' "$DIR/play.log" || fail "$(tail "$DIR/play.log")"
    [ "$(hosts_with 'web 81')" = 2 ] || fail "the playbook continues after a failed batch"

    # The first seed could not join, so no other host may change.
    ! run_playbook "${fleet[@]}" -e hearsay_wait_seconds=5 -e hearsay_fleet=other ||
        fail "the playbook accepts a seed outside the fleet"
    [ "$(hosts_with 'fleet other')" = 1 ] || fail "the playbook continues after a failed seed"
}

# refused TEXT ARGUMENTS...: the run fails, and says why.
refused() {
    ! run_playbook "${@:2}" || fail "the playbook accepts ${*:2}"
    grep -qF -- "$1" "$DIR/play.log" || fail "no '$1' in: $(tail -n 30 "$DIR/play.log")"
    echo "ok: a run ends with '$1'"
}

have_started() { # have_started COUNTS: how often each host has started hearsayd
    local n counts
    counts=$(for n in $HOSTS; do
        enter "$n" --all journalctl -q -u "hearsayd${INSTANCE:+@$INSTANCE}" |
            grep -c 'Ready to accept connections'
    done | xargs)
    [ "$counts" = "$1" ] || fail "the hosts have started $counts times, and not $1 times"
    echo "ok: the hosts have started $1 times"
}

# As on Debian, a host resolves its own name to loopback. Only Ansible uses 10.0.1.0/24.
name_the_hosts() {
    local n
    for n in $HOSTS; do
        printf '10.0.0.%s node-%s\n' 1 1 2 2 3 3 4 4 >"$DIR/$n/etc/hosts"
    done
    sed -i 's/^10.0.0.1 /127.0.1.1 /' "$DIR/1/etc/hosts"
    for n in 2 3 4; do
        enter "$n" --net ip addr add "10.0.1.$n/24" dev host0
    done
    cat >"$DIR/hosts" <<'INVENTORY'
[hearsay_seeds]
node-1
second ansible_host=10.0.1.2 hearsay_address="{{ ansible_facts.host0.ipv4.address }}"
[hearsay]
third ansible_host=node-3
fourth ansible_host=10.0.1.4 hearsay_address=10.0.0.4
[hearsay:children]
hearsay_seeds
[hearsay:vars]
ansible_user=root
hearsay_fleet=prod
hearsay_dns_port=8600
hearsay_instance=fleet
hearsay_batches=[1]
hearsay_services=["web 7380 tcp"]
INVENTORY
    echo "hearsay_key_file=$DIR/keys" >>"$DIR/hosts"
}

resolves_all() {
    [ "$(enter 1 --net dig @127.0.0.1 -p 8600 +short web.service.hearsay | sort | xargs)" = \
        "10.0.0.1 10.0.0.2 10.0.0.3 10.0.0.4" ]
}

inventories() {
    local members=(--limit '!hearsay_seeds' -e hearsay_wait_seconds=10)
    be_ssh
    start
    name_the_hosts
    dpkg-deb -x "$PACKAGE" "$DIR/programs"
    "$DIR/programs/usr/bin/hearsayctl" keygen >"$DIR/keys"
    apply
    within $LATER_S resolves_all || fail "DNS lacks a host"
    [ "$(hosts_with 'join node-1:7380 10.0.0.2:7380')" = 3 ] || fail "the hosts have other seeds"
    have_started "1 1 1 1"
    enter 2 --all env REDISCLI_AUTH="two words" hearsayctl status ||
        fail "hearsayctl finds no member"
    refused 'hearsayd@fleet is a member of this fleet already' -e hearsay_instance=
    apply --limit third -e '{"hearsay_extra": ["loglevel verbose"]}'
    have_started "1 1 2 1"
    sed -i 's/^third .*/& hearsay_extra="[\\"loglevel verbose\\"]"/' "$DIR/hosts"

    "$DIR/programs/usr/bin/hearsayctl" keygen >>"$DIR/keys"
    refused 'passes only the first key' -e "hearsay_keys=$(<"$DIR/keys")"
    refused '2 of 4 members have loaded' "${members[@]}"
    apply
    have_started "1 1 2 1"

    for _ in 1 2 3; do
        refused 'passed before, and fail: web' "${members[@]}" \
            -e '{"hearsay_services": ["web 81 tcp"]}'
        [ "$(hosts_with 'web 81')" = 1 ] || fail "a repeated run breaks another host"
    done
    apply --limit '!hearsay_seeds'
    within $LATER_S resolves_all || fail "the corrected run does not repair the host"

    echo $'[hearsay]\nlost ansible_host=unreachable' >>"$DIR/hosts"
    refused 'UNREACHABLE' "${members[@]}" -e hearsay_zone=new
    [ "$(hosts_with availability-zone)" = 0 ] || fail "the run continues after an unreachable host"

    # A member that is its own only seed is healthy, but in a fleet of its own.
    members=(--limit fourth -e hearsay_wait_seconds=15 -e hearsay_fleet=other)
    enter 4 --all sh -c 'systemctl stop hearsayd@fleet && rm /var/lib/hearsay/fleet/nodes.conf*'
    refused 'The seeds do not list fourth' "${members[@]}" -e '{"hearsay_join": []}'
    refused 'cannot join: seed 10.0.0.99' "${members[@]}" -e '{"hearsay_join": ["10.0.0.99:6379"]}'
}

# shellcheck source=tests/deploy/hosts_upgrade.sh
. "$(dirname "${BASH_SOURCE[0]}")/hosts_upgrade.sh"

case $WHAT in
unpack | play | inventories | upgrade) $WHAT ;;
enter)
    [ "$5" != unreachable ] || exit 255
    enter "${5##*[.-]}" --all /bin/sh -c "$6"
    ;;
esac
