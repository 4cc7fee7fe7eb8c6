#!/usr/bin/env bash
# chart.sh DIRECTORY [write] - renders the chart with Helm, for several sets of values. Checks the
# manifests against the Kubernetes schemas, and their configuration with hearsayd.
# DIRECTORY keeps what npm installs. With "write", the plain manifests are regenerated.
set -euo pipefail
mkdir -p "$1"
WORK=$(cd "$1" && pwd)
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
CHART=deploy/kubernetes/chart
PLAIN=deploy/kubernetes/hearsay.yaml
GUARDS=deploy/kubernetes/values-guard.yaml
NODES=deploy/kubernetes/values-every-node.yaml

cp tests/deploy/chart/* "$WORK"
(cd "$WORK" && npm install --no-audit --no-fund --loglevel=error >/dev/null)
rm -f "$WORK"/*.out

fail() {
    echo "chart: $*" >&2
    exit 1
}

# render NAME HELM_ARGUMENTS...: values may also come from standard input, with -f -.
render() {
    helm template hearsay $CHART --namespace default "${@:2}" >"$WORK/$1.out"
}

# has NAME TEXT...
has() {
    local text
    for text in "${@:2}"; do
        grep -qF -- "$text" "$WORK/$1.out" || fail "the manifests '$1' lack '$text'"
    done
}

lacks() {
    ! grep -qF -- "$2" "$WORK/$1.out" || fail "the manifests '$1' contain '$2'"
}

# refuses MESSAGE HELM_ARGUMENTS...
refuses() {
    ! helm template hearsay $CHART "${@:2}" >/dev/null 2>"$WORK/error" || fail "accepted: ${*:2}"
    grep -qF "$1" "$WORK/error" || fail "the error for '${*:2}' is: $(cat "$WORK/error")"
}

helm lint --quiet --strict $CHART
helm lint --quiet --strict $CHART -f $GUARDS
helm lint --quiet --strict $CHART -f $NODES

render defaults
{
    echo "# Generated from deploy/kubernetes/chart by tools/dev deploy chart; do not edit."
    echo "#   kubectl apply -f deploy/kubernetes/hearsay.yaml"
    grep . "$WORK/defaults.out" # Helm versions differ in their empty lines
} >"$WORK/hearsay.yaml"
[ "${2:-}" != write ] || cp "$WORK/hearsay.yaml" $PLAIN
diff -u $PLAIN "$WORK/hearsay.yaml" >&2 ||
    fail "$PLAIN is stale. Run: tests/deploy/chart.sh build-package/chart write"
has defaults 'topologyKey: topology.kubernetes.io/zone' 'whenUnsatisfiable: ScheduleAnyway'

# Helm reads numbers as floats, and prints a million as 1e+06.
render other -f - <<'YAML'
replicas: 3
authSecret: hearsay-auth
metricsBind: "::"
nodeTimeoutMs: 1000000
requireZoneSpread: true
extraConfig: |
  loglevel verbose
  cluster-announce-human-nodename "shown"
storage: {class: fast}
seccompProfile: profiles/hearsay.json
YAML
has other 'include /etc/hearsay-auth/auth.conf' 'loglevel verbose' 'storageClassName: fast' \
    'replicas: 3' 'secretName: hearsay-auth' 'localhostProfile: profiles/hearsay.json' \
    'metrics-bind ::' 'include /etc/hearsay/extra.conf' 'whenUnsatisfiable: DoNotSchedule' \
    'cluster-node-timeout 1000000'
lacks other 'protected-mode no'

render observing -f $GUARDS
has observing 'guard observe' 'monitor redis-cluster-headless' '- --guard-zone' 'replicas: 3' \
    'join hearsay-nodes.default.svc.cluster.local:6379' "labels['topology.kubernetes.io/zone']"
has observing 'cluster-key-file /etc/hearsay-keys/keys' 'secretName: guard-key'
lacks observing meet-peers

# An unquoted yes or no is a boolean in YAML.
render acting -f $GUARDS -f - <<<'guard: {mode: yes}'
has acting 'guard yes'
lacks acting "$(grep 'configMap:' "$WORK/observing.out")"
render dashboard --set busAllow=private -f - \
    <<<'guard: {mode: no, monitor: ["192.0.2.1:6379", "192.0.2.2:6379"]}'
has dashboard 'guard no' 'monitor 192.0.2.1:6379 192.0.2.2:6379'

lacks observing hearsay-agent
render agents -f $GUARDS --set guard.agents=true
has agents 'hearsay-agent: "true"'

# The agent's patch must give a valid StatefulSet, and hearsayd must accept its arguments.
HS_BUILD=$(realpath "$(dirname "${HEARSAYD:-build-package/hearsayd}")")
export HS_BUILD
(umask 077 && "$HS_BUILD/hearsayctl" keygen >"$WORK/keys")
/usr/bin/python3 - deploy/kubernetes/agent-sidecar.yaml "${HEARSAYD:-build-package/hearsayd}" \
    "$WORK/keys" >"$WORK/sidecar.yaml" <<'PY'
import subprocess
import sys
import yaml

spec = yaml.safe_load(open(sys.argv[1], encoding="utf-8"))["spec"]
pod = spec["template"]["spec"]
stand_ins = {"/etc/hearsay-auth/auth.conf": "deploy/agent.conf", "/var/lib/hearsay": ".",
             "/etc/hearsay-keys/keys": sys.argv[3]}
arguments = [stand_ins.get(word, word) for word in pod["initContainers"][0]["args"]]
subprocess.run([sys.argv[2], *arguments, "--check-config"], check=True, stdout=sys.stderr)
mounts = {mount["mountPath"]: mount["name"] for mount in pod["initContainers"][0]["volumeMounts"]}
assert mounts["/var/lib/hearsay"] not in [v["name"] for v in pod["volumes"]], "use the data volume"
pod["containers"] = [{"name": "redis", "image": "redis"}]
print(yaml.dump({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "redis"},
                 "spec": {"serviceName": "redis", "selector": {}, **spec}}))
PY

render members -f - <<<'guard: {mode: "yes", join: "192.0.2.1:6379", zoneFrom: host}'
has members 'guard yes' 'join 192.0.2.1:6379' spec.nodeName meet-peers

render fleet -f deploy/kubernetes/values-fleet.yaml
has fleet 'fleet prod' 'cluster-key-file /etc/hearsay-keys/keys' 'secretName: fleet-key'
has fleet reload-keys 'shareProcessNamespace: true'
lacks fleet meet-peers
has fleet '- {port: 8600, protocol: UDP}' '- port: 8600' '- port: 8500' # in the network policy
render keyless -f deploy/kubernetes/values-fleet.yaml --set fleet.keySecret=,busAllow=10.42.0.0/16
lacks keyless reload-keys
has keyless 'bus-allow 10.42.0.0/16'
lacks fleet bus-allow
lacks fleet consul-register
render registering -f deploy/kubernetes/values-fleet.yaml -f - <<'YAML'
dns: {domain: consul}
consul: {registerFrom: [10.42.0.0/16, "fd00::/64"], tokenSecret: consul-token}
YAML
has registering 'consul-register-from 10.42.0.0/16 fd00::/64' 'secretName: consul-token' \
    'consul-token-file /etc/hearsay-consul/token' 'mountPath: /etc/hearsay-consul' \
    'dns-domain consul'
render named --set fleet.name=prod --set 'extraConfig=bus-allow private'
lacks named cluster-nodes-max
has defaults 'cluster-nodes-max 1000'

render nodes -f $NODES
has nodes 'kind: DaemonSet' 'maxUnavailable: 5%' 'tolerations: [{"operator":"Exists"}]' \
    'hostNetwork: true' 'path: /var/lib/hearsay-pods/default/hearsay' 'fleet-tolerate-failed 1%'
lacks fleet DaemonSet
has nodes 'kind: ResourceQuota' 'priorityClassName: system-node-critical' '"values":["fargate"]' \
    'fleet-restart-on-terminate yes' 'join hearsay-nodes.default.svc.cluster.local.:7380' \
    volumeClaimTemplates
[ "$(grep -c prometheus.io/scrape "$WORK/nodes.out")" = 1 ] || fail "the members ask for scrapes"
render plain -f deploy/kubernetes/values-fleet.yaml --set storage.persistent=false,dns.port=53
has plain 'emptyDir: {}' 'ip_unprivileged_port_start, value: "53"' 'path: /readyz'
lacks plain volumeClaimTemplates
render zones -f $NODES -f - <<'YAML'
nodesMax: 9000
everyNode: {zones: [eu-1a, 2], maxUnavailable: 20, tolerations: [], priorityClassName: high}
YAML
has zones 'name: hearsay-member-eu-1a' '"topology.kubernetes.io/zone":"2"' 'value: "2"' \
    'maxUnavailable: 20' 'tolerations: []' 'priorityClassName: high' 'cluster-nodes-max 9000'
lacks zones 'kind: PriorityClass'
render ranked -f $NODES --set everyNode.priority=1000000
has ranked 'kind: PriorityClass' 'priorityClassName: default-hearsay-member'
render unranked -f $NODES --set everyNode.priority=0
lacks unranked priorityClassName
has fleet preStop

# Without access to the cluster, an upgrade cannot know that the release was open.
render upgraded --is-upgrade --no-hooks
cmp "$WORK/defaults.out" "$WORK/upgraded.out" || fail "a second rendering differs"
render checked --is-upgrade -f $NODES -f - <<'YAML'
imagePullSecrets: [{name: first}, second]
nodeSelector: {pool: 123456789012}
tolerations: [{key: reserved, operator: Exists}]
podLabels: {team: 20270102, empty: null, app.kubernetes.io/name: replaced}
podAnnotations: {prometheus.io/scrape: false}
service: {clusterIP: 10.96.0.20}
YAML
has checked 'helm.sh/hook: pre-upgrade' 'clusterIP: "10.96.0.20"'
lacks checked '"replaced"'
lacks checked '<nil>'
for wanted in '3 name: "first"' '3 name: "second"' '3 "team": "20270102"' '3 scrape: "false"' \
    '2 "pool": "123456789012"' '2 "key":"reserved"' '1 sidecar.istio.io'; do
    [ "$(grep -cF "${wanted#* }" "$WORK/checked.out")" = "${wanted%% *}" ] ||
        fail "the number of pods is not as in '$wanted'"
done
has defaults kubernetes.io/hostname= --availability-zone
render zoned --set 'extraConfig=availability-zone a'
lacks zoned --availability-zone

# Releases without a schema accepted all of these values.
render loose --set-string replicas=3,port=7000,anonymousAdmin=false,nodeTimeoutMs=5s \
    --set image.tag=2,resources.cpu=1,dns.port=,consul=null,everyNode.zones= \
    --set replicaCount=3,resources.limits.memory=1Gi,global.team=a
has loose 'ignores these unknown values: replicaCount, resources.limits.'
lacks checked 'unknown values'
for value in replicas=many port=70000 image.pullPolicy=Sometimes resources.memory=1GB \
    tolerations=all; do
    refuses schema --set $value
done

render open --set anonymousAdmin=true
has open 'protected-mode no' '# WARNING'
lacks open 'user default'
tests/deploy/chart_rules.py "$WORK" "${HEARSAYD:-build-package/hearsayd}"
tests/deploy/chart_notes.py
tests/deploy/chart_access.py

refuses 'Use observe, yes or no' -f $GUARDS --set guard.mode=maybe
refuses 'Use zone or host' -f $GUARDS --set guard.zoneFrom=rack
refuses 'need consul.port' --set consul.tokenSecret=token
refuses 'Use true or false' --set anonymousAdmin=auto
refuses 'Use true or false' --set anonymousPubSub=maybe
refuses 'Use private, any or' --set clientAllow=auto
for value in auto AUTO '' null; do
    refuses ' --set busAllow=private' --set "fleet.name=prod,busAllow=$value"
done
for value in guard.monitor=192.0.2.1:6379 'extraConfig=cluster-name shop'; do
    refuses ' --set busAllow=private' --set "$value"
done
refuses 'needs authSecret' -f $GUARDS --set guard.agents=true,authSecret=
refuses 'needs fleet.name and fleet.keySecret' -f $NODES --set fleet.keySecret=,busAllow=private
refuses 'reset-then-reuse-values' -f $NODES --set everyNode.stateDirectory=null
refuses 'dns.port must be 1024 or more' -f $NODES --set dns.port=53
refuses 'needs fleet.name, because' --set storage.persistent=false
refuses 'both set' -f $GUARDS --set guard.join=192.0.2.1:6379

node "$WORK/validate.js" "$WORK"/*.out "$WORK/sidecar.yaml" deploy/kubernetes/example-pod.yaml

# The validator must reject a wrong type and a misspelled field name.
for change in 's/periodSeconds: 5/periodSeconds: often/' \
    's/podManagementPolicy/podManagmentPolicy/'; do
    sed "$change" "$WORK/defaults.out" >"$WORK/bad.yaml"
    ! node "$WORK/validate.js" "$WORK/bad.yaml" 2>/dev/null || fail "$change was not noticed"
done

# hearsayd must accept each configuration. The zone is empty where pods have no zone label.
for out in "$WORK"/*.out; do
    /usr/bin/python3 - "$out" >"$out.conf" <<'PY'
import sys
import yaml

for one in yaml.safe_load_all(open(sys.argv[1], encoding="utf-8")):
    if one and one["kind"] == "ConfigMap":
        print(one["data"]["hearsay.conf"], one["data"].get("extra.conf", ""), sep="\n")
PY
    sed -i -E -e '/^(dir|include|consul-token-file|pidfile) /d' \
        -e "s,/etc/hearsay-keys/,$WORK/," "$out.conf"
    "${HEARSAYD:-build-package/hearsayd}" "$out.conf" --guard-zone '' --check-config
done
grep -qx 'cluster-announce-human-nodename "shown"' "$WORK/other.out.conf" ||
    fail "a line of extraConfig is lost"
