#!/usr/bin/env bash
# inside.sh PACKAGE OLD_PACKAGE - run by systemd in a Debian that was booted for this: installs
# the package and uses everything it brings, until it is purged. Each claim prints
# "ok" or "FAILED"; the last line is a sum. OLD_PACKAGE is the previous release.
set -uo pipefail
PACKAGE=$1 OLD_PACKAGE=$2 PASSED=0 FAILED=0
CONF=/etc/hearsay/hearsay.conf
UNIT=hearsayd.service

claim() {
    local what=$1
    shift
    if "$@" >/tmp/claim.log 2>&1; then
        echo "ok: $what"
        PASSED=$((PASSED + 1))
    else
        echo "FAILED: $what"
        sed 's/^/    /' /tmp/claim.log
        journalctl -q --no-pager -n 15 -u 'hearsayd*' | sed 's/^/    /'
        FAILED=$((FAILED + 1))
    fi
}

# within SECONDS COMMAND...: polls until it succeeds.
within() {
    local end=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $end ] || { "$@"; return 1; }
        sleep 0.2
    done
}

# Inline commands over the client port; the reply's lines until it has been quiet for a
# second, but its first one is waited for.
ask() {
    local port=$1 line wait_s=30
    shift
    exec 3<>"/dev/tcp/127.0.0.1/$port" || return 1
    printf '%s\r\n' "$*" >&3
    while IFS= read -r -t $wait_s line <&3; do
        printf '%s\n' "${line%$'\r'}"
        wait_s=1
    done
    exec 3>&-
}

says() { # says PORT WANTED COMMAND...: a line of the reply is WANTED
    local port=$1 wanted=$2
    shift 2
    ask "$port" "$@" | grep -xF -- "$wanted" >/dev/null
}

shows() { # shows PROPERTY VALUE [UNIT]
    local is
    is=$(systemctl show -P "$1" "${3:-$UNIT}")
    echo "$1 is $is"
    [ "$is" = "$2" ]
}

myid() { ask 6379 cluster myid | tail -n 1; }

pid() { systemctl show -P MainPID "$UNIT"; }

process_has() { grep -qE "$1" "/proc/$(pid)/$2"; }

not() { ! "$@"; }

# What the unit asks for, or what this container's host allows, if that is less.
files_max() {
    awk '/^Max open files/ { print $5 < 65536 ? $5 : 65536 }' /proc/1/limits
}

has_line() { within 60 grep -q "$2" "$1"; }

prints() { # prints TEXT COMMAND...: whatever the command's exit status is
    local text
    text=$("${@:2}" 2>&1)
    echo "$text"
    [[ $text == *"$1"* ]]
}

restart() {
    systemctl daemon-reload
    systemctl reset-failed "$UNIT" 2>/dev/null
    systemctl restart "$UNIT"
}

installing_starts_nothing() {
    files_now >/tmp/before
    claim "dpkg installs it" dpkg --install "$PACKAGE"
    claim "and warns of nothing" not prints WARNING dpkg --install "$PACKAGE"
    claim "installing enables nothing" [ "$(systemctl is-enabled $UNIT)" = disabled ]
    claim "installing starts nothing" shows ActiveState inactive
    claim "the configuration that comes with it is valid" hearsayd $CONF --check-config
    claim "systemd finds nothing wrong with the units" \
        systemd-analyze verify --man=no hearsayd.service hearsayd@7001.service
    claim "nor more exposure than 1.5 of 10" systemd-analyze security --threshold=15 $UNIT
}

it_runs_as_said() {
    claim "it starts, and is ready when systemctl returns" systemctl start $UNIT
    claim "it answers" says 6379 +PONG ping
    claim "it runs as its own user" [ "$(stat -c %U "/proc/$(pid)")" = hearsay ]
    claim "it may open $(files_max) files" process_has "^Max open files +$(files_max) " limits
    claim "it has no privileges to gain" process_has '^NoNewPrivs:\s1$' status
    claim "it has no capabilities" process_has '^CapBnd:\s0+$' status
    claim "its system calls are filtered" process_has '^Seccomp:\s2$' status
    within 60 sh -c "journalctl -q -u $UNIT | grep -q 'Ready to accept'"
    claim "the unit leaves it its own sandbox" \
        not sh -c "journalctl -q -u $UNIT | grep 'No sandbox: Operation not permitted'"
    claim "its state is its own" [ "$(stat -c '%U %a' /var/lib/hearsay)" = "hearsay 750" ]
    ID=$(myid)
    claim "systemctl stop ends it cleanly" systemctl stop $UNIT
    claim "and systemd agrees" shows Result success
    claim "its id is on disk" grep -q "$ID" /var/lib/hearsay/nodes.conf
}

it_comes_back() {
    systemctl start $UNIT
    claim "after a restart it has the same id" [ "$(myid)" = "$ID" ]
    kill -KILL "$(pid)"
    claim "systemd starts a killed node again" within 60 shows NRestarts 1
    claim "with the same id" within 60 says 6379 "$ID" cluster myid
    systemctl stop $UNIT
    echo "cluster-nodetimeout 1" >>$CONF
    systemctl start $UNIT
    claim "a wrong configuration is not tried again" within 60 shows ActiveState failed
    claim "its exit code is 1" shows ExecMainStatus 1
    claim "the journal names the line" \
        within 60 sh -c "journalctl -q -u $UNIT | grep -q 'cluster-nodetimeout'"
    sed -i '/nodetimeout/d' $CONF
}

the_watchdog_bites() {
    mkdir -p /etc/systemd/system/$UNIT.d
    printf '[Service]\nWatchdogSec=5\n' >/etc/systemd/system/$UNIT.d/test.conf
    echo "enable-debug-command yes" >>$CONF
    restart
    sleep 8
    claim "a healthy node feeds its watchdog" shows NRestarts 0
    claim "and is up" says 6379 +PONG ping
    ask 6379 debug sleep 60 >/dev/null
    claim "one whose owner hangs is started anew" within 60 shows NRestarts 1
    claim "and answers" within 60 says 6379 +PONG ping
    rm -r /etc/systemd/system/$UNIT.d
    sed -i '/enable-debug/d' $CONF
}

logs_rotate() {
    local log=/var/log/hearsay/hearsay.log
    echo "logfile $log" >>$CONF
    restart
    claim "the log is where logfile says" has_line $log Ready
    claim "logrotate accepts its file" logrotate -d /etc/logrotate.d/hearsay
    claim "and rotates" logrotate -f /etc/logrotate.d/hearsay
    claim "the old log is beside it" [ -s $log.1 ]
    within 60 sh -c "ls -l /proc/$(pid)/fd | grep -q 'hearsay.log$'"
    systemctl stop $UNIT
    claim "what follows is in the new one" has_line $log bye
    claim "and not in the old one" not grep -q bye $log.1
    sed -i '/^logfile/d' $CONF
}

instances_run() {
    local n
    systemctl start $UNIT
    for n in 7001 7002; do
        printf 'port %s\nbind 127.0.0.1\n' $n >/etc/hearsay/$n.conf
        claim "instance $n starts" systemctl start hearsayd@$n
        claim "instance $n answers" says $n +PONG ping
        claim "instance $n has its own state" [ -s /var/lib/hearsay/$n/nodes.conf ]
    done
    ask 6379 cluster meet 127.0.0.1 7001 >/dev/null
    ask 6379 cluster meet 127.0.0.1 7002 >/dev/null
    claim "the three meet" within 60 says 7002 cluster_known_nodes:3 cluster info
}

a_guard_runs() {
    claim "the guard's configuration that comes with it is valid" \
        hearsayd /etc/hearsay/guard.conf --check-config
    claim "the guard starts" systemctl start hearsayd@guard
    claim "it is a guard" says 7379 guard_mode:observe hearsay guard
    claim "it comes first when processors are short" shows CPUWeight 1000 hearsayd@guard
    systemctl stop hearsayd@guard
}

agent_has_only_net_admin() {
    grep -qE '^CapEff:\s0+1000$' "/proc/$(systemctl show -P MainPID hearsayd@agent)/status"
}

an_agent_runs() {
    local conf=/etc/hearsay/agent.conf
    cp $conf /tmp/agent.conf
    printf 'join 127.0.0.1:7379\nagent-for 6390\nagent-fence nftables\n' >>$conf
    claim "an agent without a key is refused" not hearsayd $conf --check-config
    hearsayctl keygen | install -m 640 -g hearsay /dev/stdin /etc/hearsay/guards.key
    sed -i 's/^# cluster-key-file/cluster-key-file/' $conf
    claim "the agent starts with a fence" systemctl start hearsayd@agent
    claim "it has CAP_NET_ADMIN and no other capability" agent_has_only_net_admin
    claim "its table exists" within 60 sh -c 'nft list tables | grep -q hearsay'
    claim "it stops cleanly" systemctl stop hearsayd@agent
    claim "and removes its table" not sh -c 'nft list tables | grep hearsay'
    cat /tmp/agent.conf >$conf
    rm /etc/hearsay/guards.key
}

a_fleet_member_runs() {
    claim "the programs have the package's version, and form a fleet" env -C "$(mktemp -d)" \
        /opt/installed_fleet.sh /etc/hearsay/fleet.conf \
        "$(dpkg-deb -f "$PACKAGE" Version | sed 's/-1$//; s/~/-/')"
    claim "the fleet member does not start without a key" not systemctl start hearsayd@fleet
    claim "the journal has the line to add" \
        within 60 prints "'bus-allow private'" journalctl -q -u hearsayd@fleet
    local conf=/etc/hearsay/fleet.conf
    cp $conf /tmp/fleet.conf
    sed -i 's/^# bus-allow/bus-allow/' $conf
    claim "it starts with the file's example of a network" systemctl start hearsayd@fleet
    claim "it is healthy alone" hearsayctl -p 7380 status
    claim "it stops cleanly" systemctl stop hearsayd@fleet
    cat /tmp/fleet.conf >$conf
    hearsayctl keygen | install -m 640 -g hearsay /dev/stdin /etc/hearsay/fleet.key
    printf 'cluster-key-file /etc/hearsay/fleet.key\ndns-port 53\n' >>$conf
    claim "it starts with a key and on port 53" systemctl start hearsayd@fleet
    claim "CAP_NET_BIND_SERVICE is its only capability" grep -qE '^CapBnd:\s0+400$' \
        "/proc/$(systemctl show -P MainPID hearsayd@fleet)/status"
    echo 'tag role=web' >>$conf
    mv /bin/kill /tmp/kill
    claim "it reloads without procps" systemctl reload hearsayd@fleet
    mv /tmp/kill /bin/kill
    claim "and has the new tag" within 60 sh -c 'hearsayctl -p 7380 members | grep role=web'
    systemctl stop hearsayd@fleet
    cat /tmp/fleet.conf >$conf
    rm /etc/hearsay/fleet.key
}

# Prints the flags and the number of answers of the reply to one query for web.service.hearsay.
query() {
    local name='\003web\007service\007hearsay\000'
    exec 4<>/dev/udp/127.0.0.1/53
    printf '%b' "\000\001\000\000\000\001\000\000\000\000\000\000$name\000\001\000\001" |
        dd status=none iflag=fullblock >&4
    timeout 10 dd status=none count=1 <&4 | od -An -tx1 -j2 -N6 | awk '{ print $1 $2, $5 $6 }'
}

is_answered() { [ "$(query)" = "8400 0001" ]; }

# no_query_fails COMMAND...: a client asks steadily while the command runs.
no_query_fails() {
    local client
    touch /tmp/asking
    while [ -e /tmp/asking ]; do
        is_answered && echo answered || echo failed
    done >/tmp/queries &
    client=$!
    "$@"
    sleep 2
    rm /tmp/asking
    wait $client
    sort /tmp/queries | uniq -c
    grep -q answered /tmp/queries && ! grep -q failed /tmp/queries
}

has_event() { hearsayctl -p 7381 events | grep -- "$1"; }

has_restored() { journalctl -q -u "$1" | grep 'Restored the previous'; }

crash() { systemctl kill --kill-whom=main -s KILL hearsayd@fleet; }

a_fleet_member_restarts() {
    local conf=/etc/hearsay/fleet.conf
    cp $conf /tmp/fleet.conf
    printf 'fleet default\nport 7381\n' >/etc/hearsay/7381.conf
    printf 'join 127.0.0.1:7381\ndns-port 53\nservice web 7381 tcp\n' >>$conf
    hearsayctl keygen | install -m 640 -g hearsay /dev/stdin /etc/hearsay/fleet.key
    head -c 24 /dev/urandom | base64 | install -m 640 -g hearsay /dev/stdin /etc/hearsay/token
    echo 'cluster-key-file /etc/hearsay/fleet.key' | tee -a $conf >>/etc/hearsay/7381.conf
    printf '%s\n' "requirepass $(cat /etc/hearsay/token)" 'consul-port 8500' \
        'consul-register yes' 'consul-token-file /etc/hearsay/token' >>$conf
    systemctl start hearsayd@7381 hearsayd@fleet
    claim "a member with only a key is not dumpable" \
        [ "$(stat -c %U "/proc/$(systemctl show -P MainPID hearsayd@7381)/status")" != hearsay ]
    claim "an instance has its CPU weight in system.slice" shows Slice system.slice hearsayd@fleet
    claim "a member lists its instance" within 60 is_answered
    claim "a restart loses no query" no_query_fails systemctl restart hearsayd@fleet
    claim "and hands its view over" within 60 has_restored hearsayd@fleet
    claim "a crash loses no query" no_query_fails crash
    claim "neither is a failure" not has_event +fail
    claim "neither is a leave" not has_event +left
    systemctl restart hearsayd@7381
    claim "a restart with PrivateUsers is planned too" within 60 has_restored hearsayd@7381
    sed -i 's/^dns-port 53/dns-port 54/' $conf
    systemctl restart hearsayd@fleet
    claim "a changed port closes the old socket" within 60 not grep :0035 /proc/net/udp
    systemctl stop hearsayd@fleet
    claim "a stop is a leave" within 60 has_event +left
    claim "and closes the sockets" not grep :0036 /proc/net/udp
    systemctl stop hearsayd@7381
    cat /tmp/fleet.conf >$conf
    rm /etc/hearsay/{7381.conf,fleet.key,token}
}

a_member_that_cannot_start_holds_nobody_up() {
    systemctl enable -q hearsayd@fleet
    claim "the boot does not wait for a member" \
        not sh -c 'systemctl show -P After multi-user.target | grep hearsayd'
    claim "but a shutdown stops the member" shows Conflicts shutdown.target hearsayd@fleet
    systemctl disable -q hearsayd@fleet
    printf '%s\n' 'fleet default' 'bus-allow private' 'port 7382' 'cluster-port 7001' \
        >/etc/hearsay/7382.conf
    systemctl start --no-block hearsayd@7382
    claim "a busy port fails the unit in the end" within 170 shows ActiveState failed hearsayd@7382
    rm /etc/hearsay/7382.conf
}

# dpkg leaves out what an administrator has deleted.
an_upgrade_takes_what_it_finds() {
    rm /etc/hearsay/guard.conf
    claim "an upgrade goes through without guard.conf" dpkg --install "$PACKAGE"
    claim "which stays away" [ ! -e /etc/hearsay/guard.conf ]
    claim "and leaves nodes running" pgrep -x hearsayd
}

files_now() {
    find / -xdev \( -path /proc -o -path /sys -o -path /run -o -path /tmp -o -path /var/tmp \
        -o -path /var/log/journal -o -path /var/lib/dpkg -o -path /var/lib/systemd \
        -o -path /var/cache -o -path /dev -o -path /opt \) -prune -o -print |
        grep -vE '^/etc/(passwd|group|g?shadow)-$|^/var/l(og|ib/logrotate)/' | LC_ALL=C sort
    find /var/log -path '*hearsay*' # what else is there, others write
}

nothing_is_left() {
    files_now >/tmp/after
    ! comm -13 /tmp/before /tmp/after | grep .
}

it_goes() {
    systemctl enable -q $UNIT hearsayd@7001
    claim "dpkg removes it" dpkg --remove hearsay
    claim "and stops its nodes" not pgrep -x hearsayd
    claim "the state stays" [ -s /var/lib/hearsay/nodes.conf ]
    claim "the configuration stays" [ -s $CONF ]
    rm -f /etc/hearsay/700?.conf
    claim "dpkg purges it" dpkg --purge hearsay
    claim "no file is left" nothing_is_left
    claim "no user is left" not getent passwd hearsay
    claim "no group is left" not getent group hearsay
}

# shellcheck source=tests/deploy/inside_upgrade.sh
. "$(dirname "$0")/inside_upgrade.sh"

installing_starts_nothing
it_runs_as_said
it_comes_back
the_watchdog_bites
logs_rotate
instances_run
a_guard_runs
an_agent_runs
a_fleet_member_runs
a_fleet_member_restarts
a_member_that_cannot_start_holds_nobody_up
an_upgrade_takes_what_it_finds
it_goes
a_member_survives_an_upgrade
echo "$PASSED passed, $FAILED failed"
[ $FAILED = 0 ]
