# shellcheck shell=bash
# on: every verb in a Debian of its own, which has nothing of this machine but its kernel
# and these sources. Its files and what it builds are in build-on/PLACE. guest.sh has the places
# with another kernel.

# place, Debian's release (none: this machine's), the processor that is built for
PLACES=("debian13 trixie amd64" "container - amd64" "arm64 - arm64")

# "container" may do what Docker allows by default: it has no io_uring, no network of its own to
# make, and no way to mount.
FEWER=CAP_AUDIT_CONTROL,CAP_DAC_READ_SEARCH,CAP_IPC_OWNER,CAP_LEASE,CAP_LINUX_IMMUTABLE
FEWER+=,CAP_NET_BROADCAST,CAP_SYS_ADMIN,CAP_SYS_BOOT,CAP_SYS_NICE,CAP_SYS_PTRACE,CAP_SYS_RESOURCE
FEWER+=,CAP_SYS_TTY_CONFIG
URING='io_uring_setup io_uring_enter io_uring_register'

# on_debian RELEASE ARCH DIRECTORY: a minimal Debian that also takes packages of that processor.
on_debian() {
    local release=$1 arch=$2 root=$3
    [ "$release" != - ] || release=$(debian_release)
    say "Unpacking Debian $release into $root, about a minute"
    as_root rm -rf "$root.new"
    quietly "$root.log" as_root debootstrap --variant=minbase "$release" "$root.new" \
        "$(debian_mirror)" || die "debootstrap failed (above). Is there a network and a mirror?"
    as_root chroot "$root.new" dpkg --add-architecture "$arch"
    as_root mv "$root.new" "$root"
}

# Each build directory of the sources is there one of the place's own.
verb_on() {
    local place=${1:-} name release arch dir options=()
    if [[ $# -gt 1 && -v KERNELS[$place] ]]; then
        on_kernel "$@"
        return
    fi
    read -r name release arch < <(printf '%s\n' "${PLACES[@]}" | grep "^$place ") ||
        die "on takes debian13, container, arm64, linux-5.10, linux-6.1 or linux-6.12, and a" \
            "verb, such as: on arm64 test check_ net_"
    need debootstrap systemd-container
    mkdir -p "build-on/$name"
    [ -d "build-on/$name/root" ] || on_debian "$release" "$arch" "build-on/$name/root"
    for dir in build build-package build-on; do
        mkdir -p "$dir" "build-on/$name/$dir"
        options+=("--bind=$ROOT/build-on/$name/$dir:/src/$dir")
    done
    [ "$arch" = amd64 ] || options+=("--setenv=CMAKE_TOOLCHAIN_FILE=/src/tools/cmake/$arch.cmake"
        --setenv=HS_IO_BACKEND=epoll) # qemu has no io_uring
    if [ "$name" = container ]; then
        options+=("--drop-capability=$FEWER" "--system-call-filter=~$URING")
    else
        options+=(--capability=all "--system-call-filter=$URING")
    fi
    options+=(--bind-ro=/etc/hosts) # of localhost
    as_root systemd-nspawn -q -D "build-on/$name/root" -M "hearsay-$$" --register=no --keep-unit \
        --console=pipe --as-pid2 --chdir=/src --bind="$ROOT:/src" "${options[@]}" \
        --setenv=DEB_HOST_ARCH="$arch" tools/dev "${@:2}"
}
