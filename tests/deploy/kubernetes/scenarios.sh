# shellcheck shell=bash
# The scenarios of run.sh, in which any failing command is a failure.

# anonymous POD COMMAND...: a client without a password, which does not come from loopback.
anonymous() {
    # shellcheck disable=SC2016 # the pod's variables
    on "$1" env -u REDISCLI_AUTH sh -c \
        'redis-cli -h "${POD_IP:-$HOST_IP}" -p "$HEARSAY_PORT" "$@"' sh "${@:2}"
}

is_closed() {
    local command
    for command in shutdown 'config set protected-mode no' 'config get requirepass' \
        'acl setuser default +@all' 'cluster reset' 'cluster meet 127.0.0.1 1' 'debug sleep 1' \
        'cluster failover takeover' 'client pause 9999' 'hearsay leave' 'hearsay drain' \
        'hearsay tag set a b' 'hearsay guard pause 60' 'publish a b' 'hearsay ask a b'; do
        # shellcheck disable=SC2086 # words
        says 'NOPERM|NOAUTH|DENIED' anonymous "$1" $command
    done
    says 'WRONGPASS|DENIED' anonymous "$1" auth admin ''
}

member() { kubectl get pod -l app.kubernetes.io/name=hearsay-member -o name | sed -n 1p; }
token() { kubectl get secret "$1-admin" "$1-pubsub" -o 'jsonpath={..data.token}'; }
knows() { says "cluster_known_nodes:$1" on hearsay-0 redis-cli --user admin cluster info; }

has_no_problem() {
    says '"problems":\[\]' on "$1" hearsayctl --json status
}

nobody_was_suspected() {
    on fleet-0 hearsayctl events --last 4096 >seen
    ! grep -E ' \+p?fail ' seen || fail "members were suspected (above)"
}

# Without the check, the rollout stops at its first pods. A spared pod must still be able to start.
a_bad_setting_harms_nobody() {
    local bad=(upgrade fleet "$CHART" --reuse-values --set 'extraConfig=loglevel verbos')
    judge_answers
    helm "${bad[@]}" --no-hooks
    eventually says 'loglevel verbos' kubectl logs fleet-5
    kubectl exec fleet-0 -c keys -- sh -c "kill -KILL $(on fleet-0 cat /var/lib/hearsay/pid)"
    eventually says '"exitCode": 137' kubectl get pod fleet-0 -o json
    eventually on fleet-0 hearsayctl members
    manual kubernetes.md 'Changing settings' 2
    eventually has_no_problem fleet-0
    expect_answer 1
    refused 'fleet-check' helm "${bad[@]}"
    says 'loglevel verbos' kubectl logs job/fleet-check
}

scenario_fleet() {
    local identity
    manual kubernetes.md Steps
    manual kubernetes.md Check
    manual kubernetes.md 'Registering pods'
    start_fleet_client 1
    says "$(kubectl get pod web -o 'jsonpath={.status.podIP}') +8080" on fleet-0 hearsayctl services
    is_closed "$(member)"
    manual kubernetes.md 'Publishing from a pod'
    manual kubernetes.md 'Rotating the key'
    nobody_was_suspected
    a_bad_setting_harms_nobody
    manual kubernetes.md 'Scaling the seeds'
    manual kubernetes.md 'Changing settings'
    says verbose on "$(member)" redis-cli -p 7380 --user admin config get loglevel
    judge_answers
    eventually has_no_problem fleet-0
    identity=$(anonymous "$(member)" cluster myid)
    release=fleet manual kubernetes.md Reinstalling
    expect_answer 1
    eventually says "$identity" on fleet-0 hearsayctl --json members --state ok
    manual kubernetes.md 'Registering pods' 2
    says '\[\]' on fleet-0 hearsayctl --json services
}

scenario_slots() {
    local slots
    manual slots.md Kubernetes
    start_client ok slots
    ! is_local || restart_dns # must cost no answer
    refused 'confirmKeySecret=none' helm upgrade hearsay "$CHART" --reset-values
    manual slots.md 'Adding a shard'
    says '"masters":4,"replicas":4' on hearsay-0 hearsayctl --json status
    manual slots.md 'Removing a shard'
    eventually says NotFound kubectl get pod hearsay-6
    knows 6
    judge_answers
    slots=$(anonymous hearsay-0 cluster nodes | cut -d ' ' -f 9- | sort)
    release=hearsay manual kubernetes.md Reinstalling
    manual slots.md 'Reinstalling with slots'
    expect_answer ok
    [ "$(anonymous hearsay-0 cluster nodes | cut -d ' ' -f 9- | sort)" = "$slots" ] ||
        fail "the reinstalled cluster has other shards"
}

scenario_node_loss() {
    local node witness
    manual slots.md Kubernetes
    has_no_problem hearsay-0
    node=$(kubectl get pod hearsay-0 -o 'jsonpath={.spec.nodeName}')
    witness=$(kubectl get pod --field-selector "spec.nodeName!=$node" -o name | sed -n 1p)
    (
        trap '"$HERE/cluster.sh" heal "${node#node}"' EXIT
        "$HERE/cluster.sh" cut "${node#node}"
        eventually says 'master,fail ' anonymous "$witness" cluster nodes
        eventually says 'state:ok.*slots_ok:16384' anonymous "$witness" cluster info
    )
    eventually says '2 of 3 masters share host node' on "$witness" hearsayctl status
    eventually on hearsay-0 hearsayctl status
    kubectl wait --for condition=Ready node --all --timeout 120s
}

scenario_plain() {
    local password
    kubectl apply -f deploy/kubernetes/hearsay.yaml
    kubectl rollout status statefulset/hearsay
    on hearsay-0 hearsayctl create --nodes 6 --replicas 1 --yes
    is_closed hearsay-0
    password=$(token hearsay)
    kubectl apply -f deploy/kubernetes/hearsay.yaml
    [ "$(token hearsay)" = "$password" ] || fail "the password has changed"
}

# upgrade_to open|closed RELEASE OPTION...
upgrade_to() {
    local found=closed
    helm upgrade "$2" "$CHART" --set replicas=1 --wait "${@:3}" >notes
    ! grep -q 'WARNING: every pod can' notes || found=open
    [ $found = "$1" ] || fail "the notes say that $2 is $found after ${*:3}"
    [ $found = open ] && found=OK || found='NOPERM|NOAUTH'
    says "$found" anonymous "$2-0" cluster saveconfig
}

# An open release gives every pod every command.
scenario_access() {
    local password old=(open/chart --set "replicas=0,image.tag=${IMAGE##*:}")
    copy_chart "${HS_PREVIOUS_TREE:?}" open "$IMAGE"
    helm install old "${old[@]}" --set anonymousAdmin=true
    refused 'anonymousAdmin=true' helm upgrade old "$CHART" --reset-values
    upgrade_to open old --reuse-values --set anonymousAdmin=true,clientAllow=private
    password=$(token old)
    refused 'anonymousAdmin=true' helm upgrade old "$CHART" --reset-values
    upgrade_to closed old --set anonymousAdmin=false,anonymousPubSub=false \
        --set 'clientAllow={private,240.0.0.0/4}'
    refused "clientAllow='private 240.0.0.0/4'" helm upgrade old "$CHART" --reset-values
    upgrade_to closed old --set clientAllow=private
    upgrade_to closed old --reset-values
    [ "$(token old)" = "$password" ] || fail "the password has changed"
    helm install guards "${old[@]}" --set guard.monitor=127.0.0.1:1,anonymousAdmin=true
    refused 'anonymousAdmin=true' helm upgrade guards "$CHART" --set guard.monitor=127.0.0.1:1
    upgrade_to open guards --set guard.monitor=127.0.0.1:1,anonymousAdmin=true \
        --set clientAllow=private,busAllow=private
    helm install own "${old[@]}" --set 'extraConfig=requirepass chosen,clientAllow=any'
    refused 'add: --set clientAllow=any[[:space:]]+To' \
        helm upgrade own "$CHART" --reset-then-reuse-values --set clientAllow=
    upgrade_to closed own --reset-then-reuse-values --set clientAllow=private
    says NOAUTH anonymous own-0 hearsay members
    upgrade_to closed own --reset-values

    hearsayctl keygen | kubectl create secret generic key --from-file=keys=/dev/stdin
    refused 'confirmKeySecret=key' helm upgrade old "$CHART" --set fleet.keySecret=key
    upgrade_to closed old --set fleet.keySecret=key,fleet.confirmKeySecret=key
    refused 'confirmKeySecret=none' helm upgrade old "$CHART" --reuse-values --set fleet.keySecret=
}

# The image has no Redis server, so the guards monitor a hearsayd.
scenario_guards() {
    local server=servers-nodes.$HELM_NAMESPACE.svc.cluster.local
    helm install servers "$CHART" --wait --set replicas=1 \
        --set 'extraConfig=user guard on >SERVER_PASSWORD ~* &* +@all'
    on servers-0 hearsayctl create --yes
    helm() { command helm "${@/redis-cluster-headless.default.svc.cluster.local/$server}"; }
    manual failover-guards.md Helm
    eventually says '3 of 3 guards' on guard-0 hearsayctl check
    says NOAUTH anonymous guard-0 hearsay members
    kubectl create secret generic no-password --from-file=auth.conf
    refused pre-upgrade helm upgrade guard "$CHART" --reuse-values --timeout 40s \
        --set authSecret=no-password
    helm upgrade guard "$CHART" --reuse-values --wait --set authSecret=
    eventually says '3 of 3 guards' on guard-0 hearsayctl check
    is_closed guard-0
}

fleet_secrets() {
    hearsayctl keygen | kubectl create secret generic fleet-key --from-file=keys=/dev/stdin
    kubectl create secret generic consul-token --from-literal=token=secret
}

# A namespace's administrator installs a fleet with listed zones.
scenario_rights() {
    local default=storageclass.kubernetes.io/is-default-class
    local fleet=(fleet "$CHART" -f "$VALUES-every-node.yaml" --set replicas=2)
    kubectl annotate --overwrite storageclass standard $default=false
    helm install "${fleet[@]}" --dry-run=server >manifests || true
    kubectl annotate --overwrite storageclass standard $default=true
    says 'name: state[[:space:]]*emptyDir' cat manifests

    fleet_secrets
    kubectl create rolebinding owner --clusterrole admin --user owner
    fleet+=(--kube-as-user owner --wait --set 'everyNode.zones={z1,z2,z3}')
    refused 'set storage.persistent' helm install "${fleet[@]}"
    fleet+=(--set 'storage.persistent=true,everyNode.priority=0')
    helm install "${fleet[@]}"
    helm upgrade "${fleet[@]}"
    eventually says '("zone":"(z|node)[123]".*){5}' on fleet-0 hearsayctl --json status
    has_no_problem fleet-0

    # A member with a wrong key never becomes ready, which stops a rollout.
    kubectl create secret generic other-key --from-literal=keys="$(hearsayctl keygen)"
    kubectl patch daemonset fleet-member-z1 -p '{"spec": {"template": {"spec":
        {"volumes": [{"name": "keys", "secret": {"secretName": "other-key"}}]}}}}'
    eventually says 'does not have the key' kubectl logs daemonset/fleet-member-z1
    refused 'timed out' kubectl rollout status daemonset/fleet-member-z1 --timeout 30s
}

install_previous() { # install_previous RELEASE OPTION...
    copy_chart "${HS_PREVIOUS_TREE:?}" previous hearsay:previous
    helm install "$1" previous/chart --wait "${@:2}"
}

upgrade_previous() { # upgrade_previous RELEASE OPTION...
    helm upgrade "$1" "$CHART" --wait --timeout 15m "${@:2}"
    kubectl get pod -o 'jsonpath={..spec.containers[*].image}' >images
    ! grep hearsay:previous images || fail "a pod was not upgraded"
    judge_answers
    on "$1-0" hearsayctl status
}

scenario_upgrade_slots() {
    install_previous hearsay
    on hearsay-0 hearsayctl create --nodes 6 --replicas 1 --yes
    start_client ok slots
    upgrade_previous hearsay
    kubectl rollout restart statefulset/hearsay
    kubectl rollout status statefulset/hearsay
    judge_answers
}

scenario_upgrade_fleet() {
    fleet_secrets
    install_previous fleet -f previous/values-fleet.yaml --set 'extraConfig=service web 80 none'
    start_fleet_client 3
    upgrade_previous fleet --reset-then-reuse-values
}

scenario_upgrade_every_node() {
    fleet_secrets
    install_previous fleet -f previous/values-every-node.yaml
    manual kubernetes.md 'Registering pods'
    start_fleet_client 1
    upgrade_previous fleet --reuse-values
}

versions() { kubectl get statefulset,daemonset -o 'jsonpath={..metadata.generation}'; }

# An open fleet without a key, whose client publishes without a password. An upgrade that omits the
# values for access stops, and its advice suffices.
scenario_upgrade_keyless() {
    local before advice
    local omitted=(--reset-then-reuse-values --set 'busAllow=,clientAllow=,anonymousPubSub=')
    install_previous fleet -f previous/values-fleet.yaml --set fleet.keySecret=,replicas=2 \
        --set busAllow=private,clientAllow=any,anonymousPubSub=true
    start_client 0 publish
    before=$(versions)
    ! helm upgrade fleet "$CHART" "${omitted[@]}" 2>refusal || fail "an upgrade may cut off clients"
    [ "$(versions)" = "$before" ] || fail "a refused upgrade changes pods"
    says 'clientAllow=any' cat refusal
    says 'busAllow=private' cat refusal
    read -ra advice < <(sed -n 's/^To cut nobody off, add://p' refusal)
    upgrade_previous fleet "${omitted[@]}" "${advice[@]}"
    refused 'anonymousPubSub=true' helm upgrade fleet "$CHART" --reuse-values \
        --set anonymousPubSub=
    manual kubernetes.md 'Publishing from a pod'
    manual kubernetes.md 'Closing an open release'
    expect_answer NOPERM
    manual kubernetes.md 'Publishing from a pod'
    is_closed fleet-0
}
