#!/usr/bin/env bash
# A real Kubernetes of three nodes on one machine, without Docker or a registry. Needs root and
# cgroup v1. `tools/dev deploy kubernetes` puts the programs and the images into K8S_DIR.
#
#   cluster.sh with COMMAND...   up, run and down
#   cluster.sh up | down
#   cluster.sh run COMMAND...    runs a command that has the cluster's kubectl and helm
#   cluster.sh cut | heal N      node N (1 to 3) loses its network, or gets it back
#
# The control plane (host 0) and each node have their own network, mount, UTS, IPC, PID and cgroup
# namespaces, and a cgroup below the caller's. No interface leads out. /, /sys and /proc/sys (except
# the namespace's own net/) are read-only there, and plain files cover the settings that kubelet
# writes. Node N is in the zone zN, and CoreDNS runs on node1. A volume can follow its pod to any
# node. NetworkPolicies are not enforced.
set -euo pipefail
SELF=$(realpath "$0") K8S_DIR=$(realpath -m "${K8S_DIR:?}")
RUN=$K8S_DIR/run IMAGES=$K8S_DIR/images DEB_ROOT=$K8S_DIR/runtime LAN=10.200.0 POD_NET=10.244
PATH=$K8S_DIR/bin:$DEB_ROOT/usr/bin:$DEB_ROOT/usr/sbin:/usr/sbin:/usr/bin:/sbin:/bin
CONTROLLERS=(cpu cpuacct cpuset memory devices freezer blkio pids systemd)
SETTINGS=(vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops
    kernel/keys/root_maxkeys kernel/keys/root_maxbytes)
CLEAN=(env -i "PATH=$PATH" "K8S_DIR=$K8S_DIR" TMPDIR=/run/tmp HOME=/run/tmp)

die() { echo "cluster.sh: $*" >&2; exit 2; }
say() { echo "$(date +%T) $*"; }
within() {
    local end=$((SECONDS + $1))
    until "${@:2}" >/dev/null 2>&1; do
        ((SECONDS < end)) || die "never true: ${*:2}. See $RUN/*/log"
        sleep 0.5
    done
}
machine_settings() {
    (cd /proc/sys &&
        grep . "${SETTINGS[@]}" net/netfilter/nf_conntrack_{max,buckets} net/ipv4/ip_forward)
}

# The first process of host N, if it still is in this cluster's cgroup.
pid_of() {
    local pid
    pid=$(cat "$RUN/$1/pid") &&
        grep -qx "$pid" "$(grep /pids/ "$RUN/cgroups")/$1/init/cgroup.procs" && echo "$pid"
}
net() { local pid; pid=$(pid_of "$1") && nsenter -t "$pid" -n "${@:2}"; }
run() { net 0 env "HOME=$RUN" "KUBECONFIG=$RUN/kubeconfig" no_proxy=$LAN.1 NO_PROXY=$LAN.1 "$@"; }
k() { run kubectl "$@"; }

new_cgroup() {
    mkdir -p "$1"
    if [ -e "$1/cpuset.cpus" ]; then
        cat "$1/../cpuset.cpus" >"$1/cpuset.cpus"
        cat "$1/../cpuset.mems" >"$1/cpuset.mems"
    fi
}

# Moves this process into host N's cgroups, and makes the host's namespaces.
enter() {
    local group
    while read -r group; do
        new_cgroup "$group/$1"
        echo $$ >"$group/$1/cgroup.procs"
    done <"$RUN/cgroups"
    exec unshare --net --mount --uts --ipc --pid --cgroup --fork --kill-child \
        --propagation private "$SELF" _init "$1"
}

# Process 1 of host N. Any failure ends the host before a Kubernetes program starts.
init() {
    local home=$RUN/$1 name outer
    [ $$ = 1 ] || die "_init is internal"
    read -r outer _ </proc/self/stat
    hostname "node$1"
    mount --bind "$K8S_DIR" "$K8S_DIR"
    mount -t proc proc /proc
    mount -t tmpfs tmpfs /run
    mkdir /run/tmp /run/cover
    mount --bind "$home/lib" /var/lib
    mount --bind "$home/log" /var/log
    mount --bind /proc/sys /proc/sys
    mount --bind /proc/sys/net /proc/sys/net
    mount -o remount,bind,ro /proc/sys
    for name in "${SETTINGS[@]}"; do
        cat "/proc/sys/$name" >"/run/cover/${name##*/}"
        mount --bind "/run/cover/${name##*/}" "/proc/sys/$name"
    done
    echo "nameserver 127.0.0.1" >/run/cover/resolv.conf
    echo "127.0.0.1 localhost node$1" >/run/cover/hosts
    for name in resolv.conf hosts; do mount --bind /run/cover/$name /etc/$name; done
    mount --bind /dev/null /dev/kmsg
    umount -l /sys
    mount -t sysfs -o ro sysfs /sys
    mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
    for name in "${CONTROLLERS[@]}"; do
        mkdir "/sys/fs/cgroup/$name"
        mount -t cgroup -o "${name/systemd/none,name=systemd}" cgroup "/sys/fs/cgroup/$name"
        [ ! -e "/sys/fs/cgroup/$name/release_agent" ] ||
            die "the machine's own $name cgroup is visible"
        new_cgroup "/sys/fs/cgroup/$name/init"
        echo 1 >"/sys/fs/cgroup/$name/init/cgroup.procs"
    done
    mount -o remount,bind,ro /
    mount --make-rshared /
    [[ ! -w /proc/sys/vm/swappiness && ! -w /etc ]] || die "the machine is still writable"
    cd /run/tmp
    ip link set lo up
    echo "$outer" >"$home/pid"
    within 30 test -e "$home/wired"
    if [ "$1" = 0 ]; then control_plane; else node "$1"; fi
    wait
}

daemon() { "$@" >>"/var/log/$1.log" 2>&1 & }

control_plane() {
    local common=(--kubeconfig "$RUN/kubeconfig" --leader-elect=false --secure-port 0)
    daemon etcd --data-dir /run/etcd --heartbeat-interval 500 --election-timeout 2500
    daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $LAN.1 \
        --bind-address $LAN.1 --tls-cert-file "$RUN/api.crt" --tls-private-key-file "$RUN/api.key" \
        --token-auth-file "$RUN/tokens" --authorization-mode RBAC \
        --service-cluster-ip-range 10.96.0.0/16 --enable-priority-and-fairness=false \
        --service-account-issuer https://kubernetes.default.svc \
        --service-account-key-file "$RUN/api.key" --kubelet-preferred-address-types InternalIP \
        --service-account-signing-key-file "$RUN/api.key"
    within 180 kubectl --kubeconfig "$RUN/kubeconfig" get --raw /readyz
    daemon kube-controller-manager "${common[@]}" \
        --service-account-private-key-file "$RUN/api.key" \
        --root-ca-file "$RUN/api.crt" --flex-volume-plugin-dir /run/flex
    daemon kube-scheduler "${common[@]}"
}

node() {
    local archive
    echo 1 >/proc/sys/net/ipv4/ip_forward
    mkdir /run/cni.d
    cat >/run/cni.d/10-pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": {"type": "host-local",
  "routes": [{"dst": "0.0.0.0/0"}], "ranges": [[{"subnet": "$POD_NET.$1.0/24"}]]}}]}
END
    cat >/run/containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
stats_collect_period = 600
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "$DEB_ROOT/usr/lib/cni"
conf_dir = "/run/cni.d"
END
    cat >/run/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
clusterDNS: [10.96.0.10]
clusterDomain: cluster.local
failSwapOn: false
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
makeIPTablesUtilChains: false
volumePluginDir: /run/flex
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: "0%", nodefs.inodesFree: "0%", imagefs.available: "0%"}
localStorageCapacityIsolation: false
volumeStatsAggPeriod: 1h
cpuManagerReconcilePeriod: 1h
containerLogMonitorInterval: 10m
END
    cat >/run/proxy.yaml <<END
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: {kubeconfig: $RUN/kubeconfig}
mode: nftables
clusterCIDR: $POD_NET.0.0/16
oomScoreAdj: 0
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
END
    daemon containerd --config /run/containerd.toml
    within 60 ctr version
    for archive in "$IMAGES"/*.tar; do ctr -n k8s.io images import "$archive"; done
    daemon kubelet --config /run/kubelet.yaml --kubeconfig "$RUN/kubeconfig" --node-ip "$LAN.1$1" \
        --node-labels "topology.kubernetes.io/zone=z$1" --housekeeping-interval 2m
    daemon kube-proxy --config /run/proxy.yaml
}

boot() {
    local home=$RUN/$1 other
    ! pid_of "$1" >/dev/null 2>&1 || die "node $1 is running"
    mkdir -p "$home"/{lib,log}
    rm -f "$home"/{pid,wired}
    setsid -f "${CLEAN[@]}" "$SELF" _enter "$1" </dev/null >>"$home/log/init.log" 2>&1
    within 30 pid_of "$1"
    if [ "$1" = 0 ]; then
        net 0 ip -batch - <<<"link add lan address 02:00:00:00:00:01 up type bridge
            addr add $LAN.1/24 dev lan"
    else
        net 0 ip link add "node$1" type veth peer name eth0 address "02:00:00:00:00:1$1" \
            netns "$(pid_of "$1")"
        net 0 ip -batch - <<<"link set node$1 master lan up
            route replace $POD_NET.$1.0/24 via $LAN.1$1"
        net "$1" ip -batch - <<<"addr add $LAN.1$1/24 dev eth0
            link set eth0 up
            route add 10.96.0.0/16 dev eth0
            route add blackhole $POD_NET.$1.0/24"
        for other in 1 2 3; do
            [ $other = "$1" ] || net "$1" ip route add "$POD_NET.$other.0/24" via $LAN.1$other
        done
    fi
    touch "$home/wired"
}

remove_cgroups() {
    local group
    while read -r group; do
        [ ! -d "$group/$1" ] || within 30 find "$group/$1" -depth -type d -exec rmdir {} +
    done <"$RUN/cgroups"
}

off() {
    local pid
    pid=$(pid_of "$1" 2>/dev/null) || return 0
    [ "$1" = 0 ] || net 0 ip link del "node$1" || true # first, so that no connection is closed
    kill -KILL "$pid"
    within 60 test ! -e "/proc/$pid"
    remove_cgroups "$1"
}

addons() {
    local i
    cat "${SELF%/*}/addons.yaml"
    for i in {1..80}; do
        mkdir -p "$RUN/volumes/$i"
        cat <<END
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: v$i}, spec: {storageClassName: standard,
 capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: $RUN/volumes/$i},
 nodeAffinity: {required:
 {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}}}
END
    done
}

up() {
    local name own token
    [ ! -e "$RUN" ] || die "$RUN exists: run down first"
    for name in "${CONTROLLERS[@]}"; do
        grep -Eq "^[0-9]+:(name=)?$name:" /proc/self/cgroup ||
            die "$name has no cgroup v1 hierarchy of its own. Set HS_KUBE_IMAGE to use your cluster"
    done
    mkdir -p "$RUN"
    chmod 700 "$RUN"
    machine_settings >"$RUN/settings"
    for name in "${CONTROLLERS[@]}"; do
        own=$(sed -En "s/^[0-9]+:(name=)?$name://p" /proc/self/cgroup)
        own=/sys/fs/cgroup/$name${own%/}/hearsay-k8s-$$
        new_cgroup "$own"
        echo "$own" >>"$RUN/cgroups"
    done
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=kubernetes -keyout "$RUN/api.key" \
        -out "$RUN/api.crt" -addext "subjectAltName=IP:$LAN.1,IP:10.96.0.1" 2>/dev/null
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" >"$RUN/tokens"
    cat >"$RUN/kubeconfig" <<END
apiVersion: v1
kind: Config
current-context: test
clusters:
  - {name: test, cluster: {server: "https://$LAN.1:6443", certificate-authority: $RUN/api.crt}}
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
END
    chmod 600 "$RUN/kubeconfig"
    say "control plane"
    boot 0
    within 180 k get --raw /readyz
    say "nodes"
    for name in 1 2 3; do boot $name; done
    addons | k create --validate=false -f - >/dev/null
    within 180 k get node node1 node2 node3
    k wait --for condition=Ready node --all --timeout 120s
    k -n kube-system rollout status deployment/coredns --timeout 120s
    machine_settings | diff "$RUN/settings" - || die "a setting of the machine has changed"
    say ready
}

down() {
    local name
    [ -e "$RUN/cgroups" ] || return 0
    for name in 3 2 1 0; do off $name; done
    remove_cgroups ""
    machine_settings | diff "$RUN/settings" - && say "down; the machine's settings are unchanged"
    rm -rf --one-file-system "$RUN"
}

case ${1:-} in
with)
    [ ! -e "$RUN" ] || die "$RUN exists: run down first"
    trap down EXIT
    up
    run "${@:2}"
    ;;
up | down | run) "$@" ;;
cut) net 0 ip link set "node${2:?}" nomaster ;;
heal) net 0 ip link set "node${2:?}" master lan ;;
_enter) enter "$2" ;;
_init) init "$2" ;;
*) die "the first lines of this script list its commands" ;;
esac
