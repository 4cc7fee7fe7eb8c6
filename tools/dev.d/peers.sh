# shellcheck shell=bash
# peers: servers of today for the interop tests, from Debian's newer suites, in
# peers/. They are unpacked with their own libc and run through their own loader.
# apt works in peers/.apt with a state of its own; nothing on the machine changes.
# The Redis versions that Debian does not package come from conda-forge.

# directory, package's family, version it begins with
PEERS=("redis-8.0 redis 8.0." "valkey-8.1 valkey 8.1." "valkey-9.1 valkey 9.1.")
CONDA_REDIS=(6.2 7.4 8.8)
PEER_SUITES=(trixie testing)
PEER_KEYS=/usr/share/keyrings/debian-archive-keyring.gpg

peers_apt() {
    APT_CONFIG=$ROOT/peers/.apt/apt.conf "$@"
}

# The mirror that this machine's own apt uses for Debian.
peers_mirror() {
    apt-get update --print-uris 2>/dev/null |
        sed -nE "s,^'([^']*)/dists/[a-z]+/InRelease'.*,\1,p" | head -n 1
}

# The machine's configuration of apt stays in force (a proxy may stand there),
# without the commands that it runs after an update, which concern its own packages.
peers_sources() {
    local dir=$ROOT/peers/.apt mirror suite
    [ -r $PEER_KEYS ] || die "$PEER_KEYS is missing: install debian-archive-keyring"
    mirror=$(peers_mirror)
    [ -n "$mirror" ] || die "apt's sources name no Debian mirror to take the servers from"
    mkdir -p "$dir/lists/partial" "$dir/archives/partial"
    : >"$dir/status"
    cat >"$dir/apt.conf" <<CONF
Dir::State "$dir";
Dir::State::status "$dir/status";
Dir::Cache "$dir";
Dir::Etc::main "$dir/main.conf";
Dir::Etc::sourcelist "$dir/sources.list";
Dir::Etc::sourceparts "/dev/null";
Dir::Etc::preferences "/dev/null";
Dir::Etc::preferencesparts "/dev/null";
CONF
    {
        [ ! -r /etc/apt/apt.conf ] || echo '#include "/etc/apt/apt.conf";'
        printf '#clear %s;\n' APT::Update APT::Default-Release
        echo 'Dir::Cache::pkgcache "pkgcache.bin"; Dir::Cache::srcpkgcache "srcpkgcache.bin";'
    } >"$dir/main.conf"
    for suite in "${PEER_SUITES[@]}"; do
        echo "deb [signed-by=$PEER_KEYS] $mirror $suite main"
    done >"$dir/sources.list"
}

# The suites' lists of packages, fetched once a run.
peers_lists() {
    [ -z "${PEERS_LISTED:-}" ] || return 0
    PEERS_LISTED=yes
    say "Fetching servers into peers/"
    peers_sources
    quietly peers/.apt/update.log peers_apt apt-get -q update ||
        say "peers: not all lists of packages could be fetched (above)"
}

# peer_suite PACKAGE VERSION: the first suite that has it.
peer_suite() {
    local suite
    for suite in "${PEER_SUITES[@]}"; do
        if peers_apt apt-cache madison "$1" | cut -d'|' -f2,3 |
            grep -qE "^ *([0-9]+:)?${2//./\\.}.* $suite/"; then
            echo "$suite"
            return
        fi
    done
}

# peer_needs SUITE OPTIONS PACKAGES...: what packages depend on.
peer_needs() {
    peers_apt apt-cache -o APT::Default-Release="$1" depends --no-recommends --no-suggests \
        --no-conflicts --no-breaks --no-replaces --no-enhances "${@:2}"
}

# peer_libraries SUITE PACKAGE: those that it needs, and those that they need.
peer_libraries() {
    local direct
    mapfile -t direct < <(peer_needs "$1" "$2" | sed -nE 's/^ *\|?Depends: (lib.*)/\1/p')
    peer_needs "$1" --recurse "${direct[@]}" | grep -E '^lib' | sort -u
}

# peer_program DIRECTORY NAME: a command that becomes the unpacked program, so
# that its pid and its signals are the server's own.
peer_program() {
    local loader libraries
    loader=$(cd "$1" && find root -name 'ld-linux*.so.*' | head -n 1)
    libraries=$(cd "$1" && find root -name libc.so.6 -printf '%h\n' | head -n 1)
    cat >"$1/$2" <<WRAPPER
#!/bin/sh
here=\${0%/*}
exec "\$here/$loader" --library-path "\$here/$libraries" --argv0 "\$0" \\
    "\$here/root/usr/bin/$2" "\$@"
WRAPPER
    chmod 755 "$1/$2"
}

# peer_unpack DIRECTORY FAMILY SUITE
peer_unpack() {
    local dir=$1 family=$2 suite=$3 libraries package
    mapfile -t libraries < <(peer_libraries "$suite" "$family-tools")
    rm -rf "$dir"
    mkdir -p "$dir/root"
    (
        cd "$dir"
        quietly ../.apt/download.log peers_apt apt-get -q -o APT::Default-Release="$suite" \
            download "$family-server" "$family-tools" "${libraries[@]}"
    ) || return 1
    for package in "$dir"/*.deb; do
        dpkg-deb -x "$package" "$dir/root" || return 1
        rm "$package"
    done
    cp "$dir/root/etc/$family/$family.conf" "$dir/"
    peer_program "$dir" "$family-server"
    peer_program "$dir" "$family-cli"
    "$dir/$family-cli" --version >/dev/null && "$dir/$family-server" --version >"$dir/version"
}

# peer_bring DIRECTORY FAMILY VERSION: says why if it cannot.
peer_bring() {
    local suite
    suite=$(peer_suite "$2-server" "$3")
    if [ -z "$suite" ]; then
        say "peers: there is no $2 $3* in ${PEER_SUITES[*]}"
    elif ! peer_unpack "$1" "$2" "$suite"; then
        say "peers: $2 $3* from $suite cannot be fetched, or does not run here (above)"
        rm -rf "$1"
    fi
}

# peer_from_conda DIRECTORY VERSION
peer_from_conda() {
    local name
    rm -rf "$1"
    mkdir -p "$1"
    if ! conda_install "$1/root" "redis-server=$2"; then
        say "peers: Redis $2 could not be installed (above)"
        rm -rf "$1"
        return
    fi
    for name in redis-server redis-cli; do
        # shellcheck disable=SC2016 # the wrapper expands these
        printf '#!/bin/sh\nexec "${0%%/*}/root/bin/%s" "$@"\n' $name >"$1/$name"
        chmod 755 "$1/$name"
    done
    "$1/redis-server" --version >"$1/version"
}

# Servers that are already there stay. It fetches every server that it can, and then fails if a
# supported version is missing.
verb_peers() {
    local peer dir family version dirs=() missing=()
    case ${1:-} in
    "") ;;
    new) rm -rf peers ;;
    *) die "peers takes nothing or 'new', not '$1'" ;;
    esac
    for peer in "${PEERS[@]}"; do
        read -r dir family version <<<"$peer"
        dirs+=("peers/$dir")
        if [ ! -s "peers/$dir/version" ]; then
            peers_lists
            peer_bring "peers/$dir" "$family" "$version"
        fi
    done
    for version in "${CONDA_REDIS[@]}"; do
        dirs+=("peers/redis-$version")
        [ -s "peers/redis-$version/version" ] || peer_from_conda "peers/redis-$version" "$version"
    done
    for dir in "${dirs[@]}"; do
        if [ -s "$dir/version" ]; then
            echo "$dir: $(cat "$dir/version")"
        else
            missing+=("${dir#peers/}")
        fi
    done
    rm -rf peers/.apt
    [ ${#missing[@]} = 0 ] || die "these supported servers are missing (above): ${missing[*]}"
}
