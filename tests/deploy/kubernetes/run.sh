#!/usr/bin/env bash
# run.sh [SCENARIO...] - runs the manual's commands on the current kubectl context, while a client
# checks every answer. Each scenario has a namespace of its own.
#
# HS_BUILD has hearsayctl, and HS_PREVIOUS_TREE the sources of the previous release. HS_KUBE_IMAGE
# names the image, as REPOSITORY:TAG, for a cluster that is not cluster.sh's. The nodes, CoreDNS and
# the StorageClasses of such a cluster are left alone.
set -euo pipefail
HERE=$(dirname "$(realpath "$0")") IMAGE=${HS_KUBE_IMAGE:-hearsay:current}
ROOT=$(realpath "$HERE/../../..") PATH=${HS_BUILD:?}:$PATH
CHART=deploy/kubernetes/chart VALUES=deploy/kubernetes/values PATIENCE_S=180 SCENARIO_S=1500
ANYWHERE=(fleet slots plain access guards)
LOCAL=(node_loss rights upgrade_slots upgrade_fleet upgrade_every_node upgrade_keyless)

fail() {
    echo "kubernetes: $*" >&2
    exit 1
}

is_local() { [ -z "${HS_KUBE_IMAGE:-}" ]; }
kubectl() { command kubectl -n "$HELM_NAMESPACE" "$@"; }
system() { HELM_NAMESPACE=kube-system kubectl "$@"; }
on() { kubectl exec "$1" -c hearsayd -- "${@:2}"; }

# says PATTERN COMMAND...: whatever the command's exit status is.
says() {
    local text
    text=$("${@:2}" 2>&1) || true
    [[ $text =~ $1 ]] || { echo "no '$1' in the output of ${*:2}: $text" >&2; return 1; }
}

refused() { # refused PATTERN COMMAND...
    local text
    ! text=$("${@:2}" 2>&1) || fail "accepted: ${*:2}"
    says "$1" echo "$text"
}

eventually() {
    local end=$((SECONDS + PATIENCE_S))
    until "$@" >attempt 2>&1; do
        ((SECONDS < end)) || fail "never true: $*: $(<attempt)"
        sleep 2
    done
}

# manual PAGE HEADING [N]: pastes the section's Nth shell block at once.
manual() {
    local block
    block=$(awk -v heading="$2" -v n="${3:-1}" '/^```$/ { is_wanted = 0 } is_wanted
        sub(/^##+ /, "") { section = $0 } /^```sh$/ && section == heading { is_wanted = ++i == n }
        ' "$ROOT/docs/guides/$1")
    echo "$(date +%T) $1: $2"
    eval "${block:?the manual lacks that block}"
}

# copy_chart TREE DIRECTORY IMAGE: only the image changes.
copy_chart() {
    mkdir -p "$2"
    cp -r "$1"/deploy/kubernetes/* "$2"
    sed -i "s,^  repository: .*,  repository: ${3%:*}," "$2/chart/values.yaml"
    sed -i "s,^appVersion: .*,appVersion: \"${3##*:}\"," "$2/chart/Chart.yaml"
    sed -i -E "s,image: \"hearsay:.*,image: $3," "$2"/*.yaml
}

restart_dns() {
    system delete pod -l app=coredns
    system rollout status deployment/coredns
}

# The manual's block for CoreDNS, with the address of this namespace's Service.
forward_domain() {
    local address
    address=$(kubectl get service fleet -o 'jsonpath={.spec.clusterIP}')
    system get configmap coredns -o 'jsonpath={.data.Corefile}' | sed '/^hearsay:53/,$d' >Corefile
    sed -n "/^    hearsay:53/,/}/{s/^    //;s/10.96.0.20/$address/;p}" \
        "$ROOT/docs/guides/kubernetes.md" >>Corefile
    system create configmap coredns --from-file=Corefile --dry-run=client -o yaml |
        system replace -f -
    restart_dns
}

# start_client ANSWER KIND...: runAsNonRoot without runAsUser needs an image with a numeric user.
start_client() {
    kubectl run client --image "$IMAGE" --override-type strategic --overrides '{"spec": {
        "securityContext": {"runAsNonRoot": true},
        "containers": [{"name": "client", "resources": {"requests": {"cpu": "100m"}}}]}}' \
        --command -- bash -c "$(<"$HERE/client.sh")" client "${@:2}"
    expect_answer "$1"
}

start_fleet_client() {
    if is_local; then
        forward_domain
        start_client "$1" consul dns
    else
        start_client "$1" consul
    fi
}

answers_are() { [ "$(kubectl logs client --tail 10 | grep -c " $1\$")" = 10 ]; }

# Waits for the answer. From then on, judge_answers accepts no other answer.
expect_answer() {
    eventually answers_are "$1"
    ANSWER=$1 JUDGED=$(kubectl logs client | wc -l)
}

# judge_answers [N]: N requests to a cluster with slots may have stayed unanswered.
judge_answers() {
    eventually answers_are "$ANSWER"
    kubectl logs client | tail -n +$((JUDGED + 1)) >answers
    cut -d ' ' -f 2- answers | sort | uniq -c
    [ -s answers ] || fail "the client has asked nothing"
    ! grep -v " $ANSWER\$" answers || fail "wrong or missing answers (above)"
    JUDGED=$((JUDGED + $(wc -l <answers)))
}

clean_up() {
    if [ "$1" != 0 ]; then
        kubectl get pod,pvc -o wide || true
        kubectl get events --field-selector type=Warning || true
        kubectl logs -l app.kubernetes.io/name=hearsay --all-containers --prefix --tail 8 || true
    fi
    kubectl delete namespace "$HELM_NAMESPACE"
    rm -r "$WORK"
}

if [ "${1:-}" = --one ]; then
    export HELM_NAMESPACE=hearsay-test-$$
    kubectl create namespace "$HELM_NAMESPACE"
    WORK=$(mktemp -d)
    trap 'clean_up $?' EXIT
    cd "$WORK"
    copy_chart "$ROOT" deploy/kubernetes "$IMAGE"
    # shellcheck source=tests/deploy/kubernetes/scenarios.sh
    . "$HERE/scenarios.sh"
    "scenario_$2"
    exit
fi

if [ $# = 0 ] && is_local; then
    set -- "${ANYWHERE[@]}" "${LOCAL[@]}"
elif [ $# = 0 ]; then
    echo "skipped: these scenarios need the local cluster: ${LOCAL[*]}"
    set -- "${ANYWHERE[@]}"
fi
FAILED=0
for name in "$@"; do
    is_local || [[ " ${LOCAL[*]} " != *" $name "* ]] || fail "$name needs the local cluster"
    SECONDS=0 outcome=passed
    timeout $SCENARIO_S "$HERE/run.sh" --one "$name" </dev/null ||
        outcome=FAILED FAILED=$((FAILED + 1))
    echo "kubernetes $name: $outcome after $SECONDS s"
done
echo "$(($# - FAILED)) passed, $FAILED failed"
[ $FAILED = 0 ]
