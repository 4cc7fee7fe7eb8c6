# shellcheck shell=bash
# The part "upgrade" of hosts.sh. It starts with the role and the package of HS_PREVIOUS_TREE, a
# release that runs a named cluster without a key. No run of today's role may show a secret.

# The log has each command on a host, with its variables.
apply_without_secrets() {
    apply -vvvv --diff "$@"
    grep -q 'SSH: EXEC' "$DIR/play.log" || fail "the log lacks the commands"
    ! grep -E -e 'two words|hidden|REDISCLI_AUTH=' -e "$KEY" "$DIR/play.log" ||
        fail "the log has a secret (above)"
    echo "ok: a run shows no secret"
}

upgrade() {
    local n old=(-e "hearsay_deb=$(realpath "${HS_PREVIOUS_TREE:?}"/build/hearsay_*.deb)")
    local keyless=(-e '{"hearsay_extra": ["cluster-name prod"], "hearsay_one_at_a_time": true}')
    local fleet=(-e "@$DIR/fleet.yml")
    be_ssh
    echo '[hearsay]' >"$DIR/hosts"
    printf 'node-%s ansible_host=10.0.0.%s ansible_user=root\n' 1 1 2 2 >>"$DIR/hosts"
    start
    PLAYBOOK=$HS_PREVIOUS_TREE/deploy/ansible/hearsay.yml apply "${old[@]}" "${keyless[@]}"
    KEY=$(enter 1 --all hearsayctl keygen)
    refused "'bus-allow private'" "${keyless[@]}"
    have_started "1 1"
    apply_without_secrets "${old[@]}" "${keyless[@]}"
    refused "'bus-allow private'" "${keyless[@]}" # only the package changes
    have_started "2 2"
    apply "${keyless[@]}" -e hearsay_bus_allow=private
    have_started "3 3"

    for n in $HOSTS; do
        enter "$n" --all sh -c 'systemctl stop hearsayd && rm /var/lib/hearsay/nodes.conf*'
    done
    printf '%s\n' 'hearsay_fleet: prod' "hearsay_keys: $KEY" 'hearsay_consul_port: 8500' \
        'hearsay_consul_register: true' 'hearsay_consul_token: hidden' >"$DIR/fleet.yml"
    echo 'hearsay_extra: ["user builder on >hidden +ping"]' >"$DIR/extra.yml"
    apply_without_secrets "${fleet[@]}" -e "@$DIR/extra.yml"
    apply_without_secrets "${fleet[@]}" --limit node-1
    echo 'hearsay_services: ["web 80 http://me:hidden@127.0.0.1/"]' >"$DIR/extra.yml"
    apply_without_secrets "${fleet[@]}" --limit node-1 --check -e "@$DIR/extra.yml"
    enter 2 --all rm /run/hearsay-role-password # as after a boot
    apply_without_secrets "${fleet[@]}" --limit node-1 -e '{"hearsay_extra": ["loglevel verbose"]}'
    grep -qx '+loglevel verbose' "$DIR/play.log" || fail "--diff hides an ordinary change"
    [[ $(sed -n '/^TASK.*Ask another seed/,/^TASK/p' "$DIR/play.log") == *'"rc": 0'* ]] ||
        fail "the seed outside the run does not answer"
    [[ $(enter 1 --net redis-cli ping) == NOAUTH* ]] || fail "the node has no password"
}
