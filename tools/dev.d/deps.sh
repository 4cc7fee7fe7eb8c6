# shellcheck shell=bash
# deps: installs the missing Debian packages, and test programs from conda-forge.

COMPILER=(gcc)
LIBRARIES=(libc6-dev liburing-dev libmimalloc-dev libck-dev libssl-dev check libsubunit-dev
    libmicrohttpd-dev libldns-dev libcurl4-openssl-dev libjansson-dev libnftnl-dev libmnl-dev)
if [ "${DEB_HOST_ARCH:-amd64}" = arm64 ]; then # `on arm64`
    COMPILER=(gcc-aarch64-linux-gnu qemu-user)
    LIBRARIES=("${LIBRARIES[@]/%/:arm64}")
fi
BUILD_PACKAGES=("${COMPILER[@]}" "${LIBRARIES[@]}" cmake ninja-build pkg-config python3)
TRY_PACKAGES=(python3-redis redis-server redis-tools)
TEST_PACKAGES=("${TRY_PACKAGES[@]}" openssl iproute2 procps mandoc python3-seccomp nftables
    chromium spin make patch git bind9-dnsutils strace systemd curl)
CONSUMER_PACKAGES=(haproxy nginx dnsmasq-base prometheus) # for the test discovery_consumers
DEV_PACKAGES=(clang clang-format clang-tidy llvm libclang-rt-14-dev shellcheck codespell
    lld util-linux flake8 mypy "${CONSUMER_PACKAGES[@]}")

OBSERVE_PACKAGES=(prometheus) # promtool is in it

missing_packages() {
    local p installed
    installed=$(dpkg-query -W -f='${db:Status-Status} ${Package} ${Package}:${Architecture} \n' \
        "$@" 2>/dev/null | grep '^installed ') || true
    for p in "$@"; do
        [[ $installed == *" $p "* ]] || echo "$p"
    done
}

as_root() {
    if [ "$(id -u)" = 0 ]; then
        "$@"
    else
        sudo "$@"
    fi
}

# redis-server's package starts a server on port 6379, which nobody asked for.
# Debian asks /usr/sbin/policy-rc.d before a package starts a service, so for
# the time of the install there is one that says no (101) as long as this very
# process lives: should it be left behind, it forbids nothing. A policy that is
# there already is the administrator's and stays.
POLICY=/usr/sbin/policy-rc.d

forbid_services() {
    [ ! -e $POLICY ] || return 0
    printf '#!/bin/sh\n# from tools/dev deps\n[ ! -d /proc/%d ] || exit 101\n' $$ |
        as_root tee $POLICY >/dev/null
    as_root chmod 755 $POLICY
}

allow_services() {
    if grep -qs '^# from tools/dev deps' $POLICY; then
        as_root rm -f $POLICY
    fi
}

apt() {
    quietly "$1" as_root env DEBIAN_FRONTEND=noninteractive apt-get -q "${@:2}"
}

install_packages() {
    local log status=0 service
    log=$(mktemp)
    say "Installing: $*"
    apt "$log" update ||
        die "apt-get update failed (above). Is there a network, and a mirror in apt's sources?"
    trap allow_services EXIT
    forbid_services
    apt "$log" install -y --no-install-recommends "$@" || status=1
    allow_services
    trap - EXIT
    [ $status = 0 ] ||
        die "apt-get could not install these packages (above). Is there a network and a mirror?"
    for service in redis-server prometheus haproxy nginx; do # nor at the next boot
        if [[ " $* " == *" $service "* ]] && have systemctl; then
            as_root systemctl disable $service >/dev/null 2>&1 || true
        fi
    done
    rm -f "$log"
}

need() {
    local wanted=()
    have dpkg-query ||
        die "tools/dev needs Debian. On other systems, build with CMake: see docs/install.md."
    mapfile -t wanted < <(missing_packages "$@")
    [ ${#wanted[@]} -gt 0 ] || return 0
    if [ "$(id -u)" != 0 ] && ! have sudo; then
        die "these packages are missing: ${wanted[*]}. Install them as root, or install sudo."
    fi
    install_packages "${wanted[@]}"
}

# conda_install DIRECTORY PACKAGE: for test programs that Debian does not package. The commands
# in the README never need this.
conda_install() {
    local log status=0
    if ! have micromamba; then
        say "$2 comes from conda-forge, and micromamba is not installed."
        return 1
    fi
    log=$(mktemp)
    quietly "$log" micromamba create -q -y -p "$(realpath -m "$1")" --override-channels \
        -c conda-forge "$2" || status=1
    rm -f "$log"
    return $status
}

# npm_install DIRECTORY FILES...: copies the files there, and installs what package.json names.
npm_install() {
    have npm || need nodejs npm
    mkdir -p "$1"
    cp "${@:2}" "$1"
    (cd "$1" && npm install --no-audit --no-fund --loglevel=error >/dev/null) ||
        die "npm could not install the packages of $2 (above)"
}

# The mirror that this host uses for its own release.
debian_mirror() {
    apt-get indextargets --format '$(SITE) $(RELEASE)' 'Created-By: Packages' |
        awk -v release="$(debian_release)" '$2 == release { print $1; exit }'
}

debian_release() {
    (. /etc/os-release && echo "$VERSION_CODENAME")
}

need_build() {
    need "${BUILD_PACKAGES[@]}"
}

need_to_try() {
    need "${BUILD_PACKAGES[@]}" "${TRY_PACKAGES[@]}"
}

need_test() {
    need "${BUILD_PACKAGES[@]}" "${TEST_PACKAGES[@]}"
}

need_dev() {
    need "${BUILD_PACKAGES[@]}" "${TEST_PACKAGES[@]}" "${DEV_PACKAGES[@]}"
}

verb_deps() {
    case ${1:-} in
    "") need_test ;;
    dev) need_dev ;;
    *) die "deps takes nothing or 'dev', not '$1'" ;;
    esac
}
