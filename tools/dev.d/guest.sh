# shellcheck shell=bash
# on linux-VERSION: runs a verb in QEMU, under Debian's stock kernel of that version. The guest has
# default settings, cgroup v2 and no network device. It sees the host's files through an overlay,
# so its writes are lost. The host installs and builds.
#
# The host must be x86-64. The kernel is unpacked into build-on; remove its directory to get a newer
# build. The guest has 4 GiB and the variables HS_* and CK_*, and ends once all processes have
# closed its output. Do not rebuild while a guest runs, because the guest reads the host's files.
#
# Without hardware KVM, the guest has one emulated core, which is over ten times slower, and runs
# one test at a time. Its clock counts instructions, so timeouts still hold. Name the tests, because
# the whole quick set then takes over an hour.

declare -A KERNELS=([linux-5.10]=bullseye [linux-6.1]=bookworm [linux-6.12]=trixie)

# guest_decompress IMAGE: an emulated guest would need ten seconds for this at every boot. The
# header's offsets are those of Linux's x86 boot protocol. The payload ends with its 4-byte size.
guest_decompress() {
    local sectors offset length
    sectors=$(od -An -tu1 -j 0x1f1 -N 1 "$1")
    read -r offset length < <(od -An -tu4 -j 0x248 -N 8 "$1")
    dd if="$1" iflag=skip_bytes,count_bytes skip=$((512 * (sectors + 1) + offset)) \
        count=$((length - 4)) bs=1M status=none | zstd -dc # also reads xz
}

# guest_fetch RELEASE DIRECTORY WORK: unpacks the kernel. The host's apt lists stay unchanged.
guest_fetch() {
    local release=$1 kernel=$2 work=$3 image
    local options=(-o "Dir::Etc::sourcelist=$work/list" -o Dir::Etc::sourceparts=/dev/null
        -o "Dir::State::lists=$work/lists" -o "Dir::Cache=$work/cache")
    say "Unpacking the kernel of Debian $release into $kernel"
    [ -n "$(debian_mirror)" ] || apt "$work/log" update
    mkdir -p "$work"/{lists,cache/archives}/partial
    echo "deb $(debian_mirror) $release main" >"$work/list"
    quietly "$work/log" apt-get "${options[@]}" --error-on=any update ||
        die "cannot list Debian $release (above). Is there a network and a mirror?"
    image=$(apt-cache "${options[@]}" depends linux-image-amd64 | awk '/Depends:/ { print $2 }')
    (cd "$work" && quietly log apt-get "${options[@]}" download "$image") ||
        die "cannot download $image (above)"
    dpkg -x "$work"/*.deb "$work/kernel"
    [ -d "$work/kernel/lib" ] || ln -s usr/lib "$work/kernel/lib"
    /sbin/depmod -b "$work/kernel" "${image#linux-image-}"
    guest_decompress "$work"/kernel/boot/vmlinuz-* >"$work/kernel/vmlinux"
    mv -T "$work/kernel" "$kernel"
}

# guest_initrd KERNEL WORK: prints an initial file system, which mounts the host's and runs the job.
guest_initrd() {
    local kernel=$1 work=$2 module number=10
    mkdir -p "$work"/initrd/{modules,host,changes,root}
    cp /bin/busybox "$work/initrd"
    while read -r module; do
        xz -dcf "$module" >"$work/initrd/modules/$number.ko"
        number=$((number + 1))
    done < <(/sbin/modprobe -C /dev/null -d "$kernel" -S "$(ls "$kernel/lib/modules")" -aD \
        virtio_pci 9pnet_virtio 9p overlay | awk 'sub(/^insmod /, "") && !seen[$0]++')
    cat >"$work/initrd/init" <<END
#!/busybox sh
for module in /modules/*; do /busybox insmod \$module; done
/busybox mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 host /host
/busybox mount -t tmpfs changes /changes
/busybox mkdir /changes/upper /changes/work
/busybox mount -t overlay -o lowerdir=/host,upperdir=/changes/upper,workdir=/changes/work root /root
exec /busybox switch_root /root /bin/bash ${work@Q}/job
END
    chmod +x "$work/initrd/init"
    (cd "$work/initrd" && find . | busybox cpio -o -H newc 2>/dev/null)
}

# guest_job KERNEL COMMAND...: prints the script of process 1. The second serial port carries the
# command's exit status.
guest_job() {
    local kernel=$1 command=("${@:2}")
    cat <<END
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8
$(declare -p "${!HS_@}" "${!CK_@}")
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t cgroup2 cgroup /sys/fs/cgroup
mount -t devtmpfs dev /dev
mount -t tmpfs run /run
mkdir -p /dev/shm /dev/pts /lib/modules
mount -t devpts pts /dev/pts
mount --bind ${kernel@Q}/lib/modules /lib/modules
ln -s /proc/self/fd /dev/fd
ln -s fd/0 /dev/stdin
ln -s fd/1 /dev/stdout
ln -s fd/2 /dev/stderr
modprobe tun
hostname ${HOSTNAME@Q}
ip link set lo up
ulimit -Hn 524288 # as under systemd
stty -onlcr
cd ${ROOT@Q}
echo "Linux \$(uname -r), \$HS_GUEST"
{
    ${command[*]@Q} </dev/null 2>&1
    echo \$? >/dev/ttyS1
} | cat
stty -onlcr # waits until the console has sent everything
echo 0 >/proc/sys/kernel/printk
busybox reboot -f
END
}

# Without the processor's support, /dev/kvm can belong to a software hypervisor such as PVM. A stock
# kernel does not boot there.
guest_has_kvm() {
    grep -qwE 'vmx|svm' /proc/cpuinfo && [ -c /dev/kvm ] && (: <>/dev/kvm) 2>/dev/null
}

# guest_run PLACE COMMAND...
guest_run() (
    local kernel=$ROOT/build-on/$1 machine kind status
    local options="console=ttyS0 loglevel=3 panic=-1 mitigations=off cryptomgr.notests"
    mkdir -p build-on
    WORK=$(mktemp -d "$ROOT/build-on/guest.XXXXXX")
    trap 'rm -rf "$WORK"' EXIT
    [ -d "$kernel" ] || guest_fetch "${KERNELS[$1]}" "$kernel" "$WORK"
    if guest_has_kvm; then
        kind=KVM
        machine=(-accel kvm -cpu host -smp "$JOBS")
    else # The clock counts 1 ns per instruction, so that timeouts hold however slow the host is.
        kind=emulated
        # With ERMS, the kernel would clear each page byte by byte.
        machine=(-cpu "max,la57=off,erms=off" -icount shift=0)
        # QEMU would translate a program again for each random address, and emulate the clearing
        # of each allocation.
        options+=" norandmaps init_on_alloc=0"
    fi
    HS_GUEST=$kind guest_job "$kernel" "${@:2}" >"$WORK/job"
    guest_initrd "$kernel" "$WORK" >"$WORK/initrd.cpio"
    qemu-system-x86_64 -nodefaults -display none -no-reboot -nic none "${machine[@]}" -m 4G \
        -kernel "$kernel/vmlinux" -initrd "$WORK/initrd.cpio" -append "$options" \
        -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap \
        -serial stdio -serial "file:$WORK/status" </dev/null | cat
    status=$(tr -dc 0-9 <"$WORK/status")
    [ -n "$status" ] || die "the guest stopped before its command ended (above)"
    exit "$status"
)

# on_kernel PLACE {VERB | PATH} ARGUMENTS...: a program that is given by its path needs no build.
on_kernel() {
    [ "$(uname -m)" = x86_64 ] || die "on $1 needs an x86-64 host"
    need qemu-system-x86 busybox-static kmod xz-utils zstd iproute2
    case $2 in
    */*)
        guest_run "$@"
        return
        ;;
    test) need_for "${@:3}" ;;
    *) need_test ;;
    esac
    verb_build
    guest_run "$1" tools/dev "${@:2}"
}

# Inside a guest, the verbs use what the host has prepared.
if [ -n "${HS_GUEST:-}" ]; then
    configure() { [ -d "$1" ] || die "a guest builds nothing; run this command on the host first"; }
    compile() { configure "$1"; }
    install_packages() { die "a guest has no network; install these packages on the host: $*"; }
fi
# The pools of the tests are sized for the host, and an emulated guest has one slow core.
if [ "${HS_GUEST:-}" = emulated ]; then
    ctest() { command ctest "$@" -j 1; }
fi
