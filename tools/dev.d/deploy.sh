# shellcheck shell=bash
# deploy: what is in deploy/ is built, installed and used.
#
# kubernetes: pastes the commands of the Kubernetes guide into a real cluster, while a client checks
# every answer. The step also upgrades the previous release, and cuts a node off. It needs root,
# micromamba and cgroup v1, runs Kubernetes 1.34, and pulls no image (tests/deploy/kubernetes). With
# HS_KUBE_IMAGE=REPOSITORY:TAG, the step uses the current kubectl context and that image instead,
# and skips the upgrades. The members' directories then stay on the nodes.
#
# hosts, archive-hosts, inventories: run the Ansible role's real tasks in containers with systemd.
#
# manual: runs the guide to the first hosts, an upgrade and each rollback in such containers.

DEPLOY_PACKAGES=(dpkg-dev lintian debootstrap systemd-container zsh git ansible-core python3-yaml)
BASE_PACKAGES=systemd,systemd-sysv,dbus,logrotate,procps,nftables
# A Debian to install into, kept for the next time as long as it is to hold the same.
BASE=$PACKAGE_DIR/base-$(cksum <<<"$BASE_PACKAGES" | cut -d' ' -f1).tar
BOOT_S=600
LANDLOCK='landlock_create_ruleset landlock_add_rule landlock_restrict_self'
# There is no address for the maintainer yet, nor a bug to close; and the units are
# stopped by systemctl, since deb-systemd-invoke is debhelper's.
LINTIAN_OFF=bogus-mail-host,bogus-mail-host-in-debian-changelog,initial-upload-closes-no-bugs
LINTIAN_OFF+=,maintainer-script-calls-systemctl

need_deploy() {
    need "${BUILD_PACKAGES[@]}" "${TEST_PACKAGES[@]}" "${DEPLOY_PACKAGES[@]}"
}

deploy_lintian() {
    lintian --allow-root --fail-on error,warning --suppress-tags "$LINTIAN_OFF" "$(the_package)"
}

# A minimal Debian of the same release, from the mirror that this host uses.
deploy_base() {
    local root=$PACKAGE_DIR/base
    [ ! -s $BASE ] || return 0
    say "Unpacking a minimal Debian, about a minute"
    as_root rm -rf $root
    quietly $PACKAGE_DIR/debootstrap.log as_root debootstrap --variant=minbase \
        --include=$BASE_PACKAGES "$(debian_release)" $root "$(debian_mirror)" ||
        die "debootstrap failed (above). Is there a network and a mirror?"
    as_root tar -C $root -cf $BASE.new . && mv $BASE.new $BASE
    as_root rm -rf $root
}

# The package in a Debian of its own, booted by its own systemd: no network but
# loopback, its own processes, and the host's kernel.
deploy_boot() {
    local root=$PACKAGE_DIR/root log=$PACKAGE_DIR/boot.log
    deploy_base
    as_root rm -rf $root
    mkdir -p $root
    as_root tar -C $root -xf $BASE
    as_root cp tests/deploy/{inside,inside_upgrade,installed_fleet}.sh "$(the_package)" $root/opt/
    previous_package
    as_root cp "$PREVIOUS_TREE"/build/hearsay_*.deb $root/opt/old.deb
    # There is no network in the container, so what the package needs comes first.
    quietly $PACKAGE_DIR/depends.log as_root chroot $root apt-get -q satisfy -y \
        --no-install-recommends "$(dpkg-deb -f "$(the_package)" Depends)" ||
        die "what the package depends on cannot be installed (above)"
    as_root tee $root/etc/systemd/system/inside.service >/dev/null <<'UNIT'
[Unit]
After=multi-user.target
SuccessAction=poweroff-force
FailureAction=poweroff-force
[Service]
Type=oneshot
ExecStart=/bin/bash -c 'exec /opt/inside.sh /opt/hearsay_*.deb /opt/old.deb'
StandardOutput=file:/opt/result
UNIT
    as_root ln -s ../inside.service $root/etc/systemd/system/multi-user.target.wants/
    as_root timeout $BOOT_S systemd-nspawn -q -D $root -M "hearsay-$$" --private-network \
        --register=no --keep-unit -b \
        --system-call-filter="io_uring_setup io_uring_enter io_uring_register $LANDLOCK" \
        </dev/null >"$log" 2>&1 || true
    if [ ! -s $root/opt/result ]; then
        tail -n 20 "$log" >&2
        die "the container did not boot (above); it needs root and systemd-nspawn"
    fi
    cat $root/opt/result
    tail -n 1 $root/opt/result | grep -q ' 0 failed$'
}

# below_a_prefix BUILD: installs what was built there, and runs a node and a fleet from the prefix.
below_a_prefix() {
    as_root unshare --mount --net tests/deploy/installed.sh "$1"
}

deploy_prefix() {
    below_a_prefix $PACKAGE_DIR
}

# From a git URL to a node in three commands, with none of this tree's files.
deploy_clone() {
    local clone=$PACKAGE_DIR/clone
    rm -rf $clone
    git clone -q "file://$ROOT" $clone
    $clone/tools/dev build
    below_a_prefix $clone/build
}

# The image is run by a Docker daemon of its own.
deploy_docker() {
    deploy_base
    as_root tests/deploy/docker.sh "$(the_package)" $BASE $PACKAGE_DIR/docker
}

# The binary archive, in a root with only glibc 2.34 and OpenSSL, and in a minimal Debian 13.
deploy_archive() {
    local sysroot=$ROOT/$PACKAGE_DIR/sysroot debian=$ROOT/$PACKAGE_DIR/debian13
    local glibc=$sysroot/x86_64-conda-linux-gnu/sysroot
    package_tar
    [ -d "$glibc" ] || conda_install "$sysroot" sysroot_linux-64=2.34 ||
        die "this test needs conda-forge's glibc 2.34"
    [ -d "$debian" ] || on_debian trixie amd64 "$debian"
    as_root env HS_BUILD="$ROOT/$PACKAGE_DIR" HS_ARCHIVE="$ROOT/$(the_archive)" \
        HS_GLIBC="$glibc" HS_DEBIAN="$debian" tests/deploy/archive.py
}

# role_on_hosts FILE [PART [ANSIBLE]]: the Ansible role installs the file in containers.
role_on_hosts() {
    local dir=$PACKAGE_DIR/hosts
    deploy_base
    as_root tests/deploy/hosts.sh unpack "$1" $BASE $dir
    as_root env HS_ANSIBLE="${3:-}" HS_PREVIOUS_TREE="$PREVIOUS_TREE" \
        unshare --net tests/deploy/hosts.sh "${2:-play}" "$1" $BASE $dir
}

deploy_hosts() {
    role_on_hosts "$(the_package)"
    previous_package
    with_each_ansible role_on_hosts "$(the_package)" upgrade
}

deploy_archive-hosts() {
    package_tar
    role_on_hosts "$(the_archive)"
}

# The manual's first three hosts, and their rollbacks and upgrades, in containers with systemd.
deploy_manual() {
    local root=$PACKAGE_DIR/manual
    previous_package
    deploy_base
    as_root rm -rf $root
    mkdir -p $root
    as_root tar -C $root -xf $BASE
    quietly $PACKAGE_DIR/depends.log as_root chroot $root apt-get -q satisfy -y \
        --no-install-recommends "$(dpkg-deb -f "$(the_package)" Depends)" \
        ca-certificates bind9-dnsutils python3 systemd-resolved ||
        die "what the package depends on cannot be installed (above)"
    as_root env HS_DEBIAN=$root HS_PACKAGE="$(the_package)" \
        HS_OLD_PACKAGE="$(echo "$PREVIOUS_TREE"/build/hearsay_*.deb)" tests/docs/on_hosts.py
}

# from_conda PROGRAM PACKAGE: puts conda-forge's build on PATH, unless the program is installed.
from_conda() {
    ! have "$1" || return 0
    [ -x "$PACKAGE_DIR/$1/bin/$1" ] || conda_install "$PACKAGE_DIR/$1" "$2" ||
        die "this test needs $1"
    PATH=$ROOT/$PACKAGE_DIR/$1/bin:$PATH
}

helm_on_path() {
    from_conda helm kubernetes-helm
}

# Kubernetes' schemas come from npm.
deploy_chart() {
    have npm || need nodejs npm
    helm_on_path
    tests/deploy/chart.sh $PACKAGE_DIR/chart
}

# The packages are only unpacked, so that no container runtime starts on this machine.
kubernetes_programs() {
    local package
    for package in kubernetes-{server,client}=1.34 etcd coredns; do
        [ -d "$1/tools/${package%=*}/bin" ] || conda_install "$1/tools/${package%=*}" "$package" ||
            die "this test needs conda-forge's $package"
    done
    mkdir -p "$1/bin"
    ln -sf "$1"/tools/*/bin/{kube*,etcd,coredns} "$(command -v helm)" "$1/bin/"
    [ ! -x "$1/runtime/usr/sbin/runc" ] || return 0
    (cd "$1" && quietly download.log apt-get download containerd containernetworking-plugins runc)
    for package in "$1"/*.deb; do
        dpkg-deb -x "$package" "$1/runtime"
        rm "$package"
    done
}

# The manual's commands on a local cluster. With HS_KUBE_IMAGE, on the current kubectl context.
deploy_kubernetes() {
    local dir=$ROOT/$PACKAGE_DIR/kubernetes
    local variables=(HS_BUILD="$ROOT/$PACKAGE_DIR" HS_PREVIOUS_TREE="$PREVIOUS_TREE")
    helm_on_path
    previous_package
    if [ -n "${HS_KUBE_IMAGE:-}" ]; then
        env "${variables[@]}" tests/deploy/kubernetes/run.sh
        return
    fi
    need nftables iproute2 openssl
    kubernetes_programs "$dir"
    [ -x "$dir/debian/usr/bin/apt-get" ] || quietly "$dir/debootstrap.log" \
        as_root debootstrap --variant=minbase "$(debian_release)" "$dir/debian" "$(debian_mirror)"
    as_root tests/deploy/kubernetes/images.sh "$dir" "$(the_package)" "$PREVIOUS_TREE"
    as_root env "${variables[@]}" K8S_DIR="$dir" \
        tests/deploy/kubernetes/cluster.sh with tests/deploy/kubernetes/run.sh
}

# The role's syntax, and its configurations. Its fleet member must join the other deployments.
deploy_ansible() {
    local dir=$PACKAGE_DIR/ansible role=deploy/ansible/roles/hearsay file
    mkdir -p $dir
    ansible-playbook -i deploy/ansible/hosts.example --syntax-check deploy/ansible/hearsay.yml
    sed -n '/^# .hearsay_seeds/,/^$/s/^# //p' deploy/ansible/hosts.example >$dir/fleet.ini
    ansible-playbook -i $dir/fleet.ini --syntax-check deploy/ansible/hearsay.yml \
        -e '{"hearsay_batches": [2, "20%"]}'
    printf '%s\n' '[hearsay_seeds]' '[hearsay]' 'a ansible_host=fd00::1 hearsay_port=7000' \
        'b ansible_ssh_host=192.0.2.2' >$dir/mixed.ini
    ansible a -i $dir/mixed.ini -c local -m ansible.builtin.debug -e "@$role/vars/main.yml" \
        -a 'msg={{ hearsay_seed_addresses | join(" ") }}' -e hearsay_fleet=prod \
        -e hearsay_ip=fd00::1 | grep -F '[fd00::1]:7000 192.0.2.2:6379'
    ansible all -i localhost, -c local -m ansible.builtin.template -a \
        "src=$ROOT/$role/templates/hearsay.conf.j2 dest=$ROOT/$dir/hearsay.conf" \
        -e "@$role/defaults/main.yml" -e ansible_host=127.0.0.1 -e '{"hearsay_join": []}' \
        -e '{"hearsay_password": "two words", "hearsay_extra": ["loglevel verbose"]}' \
        -e '{"hearsay_monitor": ["192.0.2.1:6379", "192.0.2.2:6379"]}' -e hearsay_keys=k \
        -e '{"hearsay_port": 7379, "hearsay_agent_for": [6379, 6380], "hearsay_agent_fence": true}'
    grep -qx 'agent-for 6379 6380' $dir/hearsay.conf
    grep -qx 'agent-fence nftables' $dir/hearsay.conf
    grep -qx 'monitor 192.0.2.1:6379 192.0.2.2:6379' $dir/hearsay.conf
    grep -qx 'include /etc/hearsay/login.conf' $dir/hearsay.conf
    grep -qx 'loglevel verbose' $dir/hearsay.conf
    grep -qx 'cluster-key-file /etc/hearsay/guards.key' $dir/hearsay.conf
    (umask 077 && $PACKAGE_DIR/hearsayctl keygen >$dir/fleet.key)
    sed 's/^include .*/requirepass stand-in/' $dir/hearsay.conf |
        $PACKAGE_DIR/hearsayd - --cluster-key-file "$ROOT/$dir/fleet.key" --check-config
    ansible all -i localhost, -c local -m ansible.builtin.template -a \
        "src=$ROOT/$role/templates/hearsay.conf.j2 dest=$ROOT/$dir/fleet.conf" \
        -e "@$role/defaults/main.yml" -e ansible_host=192.0.2.12 -e hearsay_fleet=prod \
        -e hearsay_zone=a -e hearsay_tolerate_failed=1% \
        -e hearsay_keys=k -e '{"hearsay_services": ["web 80"], "hearsay_join": ["192.0.2.11"]}'
    grep -qx 'availability-zone "a"' $dir/fleet.conf
    grep -qx 'fleet-tolerate-failed 1%' $dir/fleet.conf
    ansible all -i localhost, -c local -m ansible.builtin.template -a \
        "src=$ROOT/$role/templates/hearsay.conf.j2 dest=$ROOT/$dir/consul.conf" \
        -e "@$role/defaults/main.yml" -e ansible_host=192.0.2.12 -e hearsay_fleet=prod \
        -e hearsay_dns_port=8600 -e hearsay_dns_domain=consul -e hearsay_consul_port=8500 \
        -e hearsay_consul_register=true -e hearsay_consul_token=t -e '{"hearsay_join": []}' \
        -e '{"hearsay_consul_register_from": ["172.17.0.0/16"]}' \
        -e hearsay_consul_service_dir=/etc/consul.d
    [ "$(grep -cE '^(consul|dns)-' $dir/consul.conf)" = 9 ]
    mkdir -p $dir/consul.d
    echo t >$dir/consul.token
    # The same directives, from the role and from the comments of the packaged file.
    sed -E 's/^# ((consul|dns)-)/\1/' deploy/fleet.conf >$dir/packaged.conf
    for file in consul packaged; do
        $PACKAGE_DIR/hearsayd $dir/$file.conf --consul-token-file "$ROOT/$dir/consul.token" \
            --consul-service-dir "$ROOT/$dir/consul.d" --cluster-key-file "$ROOT/$dir/fleet.key" \
            --check-config
    done
    helm_on_path
    helm template seeds deploy/kubernetes/chart -f deploy/kubernetes/values-fleet.yaml \
        >$dir/chart.yaml
    tests/deploy/one_fleet.py $PACKAGE_DIR $dir
}

# with_each_ansible COMMAND...: appends Debian's ansible-playbook, and then conda-forge's.
with_each_ansible() {
    local newest=$ROOT/$PACKAGE_DIR/ansible-core
    [ -x "$newest/bin/ansible-playbook" ] || conda_install "$newest" ansible-core ||
        die "this test needs conda-forge's ansible-core"
    "$@" ansible-playbook
    "$@" "$newest/bin/ansible-playbook"
}

plan_batches() {
    as_root env HS_BUILD="$ROOT/$PACKAGE_DIR" HS_ANSIBLE="$1" tests/deploy/playbook.py
}

deploy_playbook() {
    with_each_ansible plan_batches
}

deploy_inventories() {
    with_each_ansible role_on_hosts "$(the_package)" inventories
}

deploy_compose() {
    HS_BUILD=$ROOT/$PACKAGE_DIR tests/deploy/compose.py
}

DEPLOY_STEPS="lintian chart prefix archive ansible playbook compose boot"
DEPLOY_LONG="clone docker hosts archive-hosts inventories manual kubernetes" # only by name

verb_deploy() {
    local passed=0 failed=0 name
    need_deploy
    package_deb
    # shellcheck disable=SC2086 # a list of words
    [ $# -gt 0 ] || set -- $DEPLOY_STEPS
    for name in "$@"; do
        declare -F "deploy_$name" >/dev/null ||
            die "there is no step '$name'; there are $DEPLOY_STEPS $DEPLOY_LONG"
        # -e does not hold inside an `if`, so each step is a process of its own.
        if "$ROOT/tools/dev" deploy-one "$name"; then
            echo "deploy $name: passed"
            passed=$((passed + 1))
        else
            echo "deploy $name: FAILED"
            failed=$((failed + 1))
        fi
    done
    echo "$passed passed, $failed failed"
    [ $failed = 0 ]
}

verb_deploy-one() {
    "deploy_$1"
}
