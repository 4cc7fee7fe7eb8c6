#!/usr/bin/env bash
# client.sh KIND... - runs in a pod, and asks a release twice per second. Prints each answer after
# the time and its kind.
trap 'exit 0' TERM

# A lookup for each request would count the outages of the cluster's DNS as missing answers.
ADDRESS=${HEARSAY_SERVICE_HOST:-}

slots() {
    local reply
    reply=$(timeout 5 redis-cli -h "$ADDRESS" cluster info 2>&1 | tr -d '\r')
    sed -n 's/^cluster_state://p' <<<"$reply" | grep . || echo "unanswered: ${reply:-timeout}"
}

publish() {
    timeout 5 redis-cli -h "$FLEET_SERVICE_HOST" publish news hello 2>&1 | awk '{ print $1; exit }'
}

dns() {
    getent ahostsv4 web.service.hearsay. | grep -c STREAM
}

consul() {
    exec 3<>/dev/tcp/fleet/8500 || return
    printf 'GET /v1/health/service/web?passing HTTP/1.0\r\n\r\n' >&3
    timeout 5 cat <&3 | grep -o '"Service": *"web"' | wc -l
}

while sleep 0.5; do
    for kind in "$@"; do
        answer=$("$kind")
        printf '%(%T)T %s %s\n' -1 "$kind" "$answer"
        # A reinstalled Service has a new address.
        [[ $answer != unanswered* ]] || read -r ADDRESS _ < <(timeout 5 getent ahostsv4 hearsay)
    done
done
