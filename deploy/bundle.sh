#!/usr/bin/env bash
# bundle.sh TREE - makes the programs in TREE/bin run on any Linux with glibc 2.34 and OpenSSL 3.
# Copies Debian's other libraries into TREE/lib/hearsay, and their versions and licences into
# TREE/share/doc/hearsay/bundled. Fails if any file needs a newer glibc or OpenSSL.
# shellcheck disable=SC2016 # the dynamic loader expands $ORIGIN
set -euo pipefail
export LC_ALL=C
TREE=$1
LIB=$TREE/lib/hearsay NOTICES=$TREE/share/doc/hearsay/bundled
MULTIARCH=$(dpkg-architecture -f ${DEB_HOST_ARCH:+-a "$DEB_HOST_ARCH"} -q DEB_HOST_MULTIARCH)
OWNERS=$(dpkg-query -S "*/lib/$MULTIARCH/lib*.so.*")
declare -A NEWEST=([GLIBC]=2.34 [OPENSSL]=3.0.0)
# The host's copies bring its name service, its crypto policy and its security updates.
FROM_HOST='^(ld-linux.*|lib(c|m|dl|rt|pthread|resolv|ssl|crypto))\.so\.'

# add_notice LIBRARY_PATH: Debian's copyright file, and the licence texts that the file cites.
add_notice() {
    local file package copyright licence text
    file=$(realpath "$1")
    package=$(awk -F ': |/' -v name="${file##*/}" '$NF == name { print $1 }' <<<"$OWNERS")
    copyright=/usr/share/doc/${package%:*}/copyright
    cp "$copyright" "$NOTICES/${package%:*}.copyright"
    text=$(<"$copyright")
    for licence in /usr/share/common-licenses/*; do
        [[ $text != *"$licence"* ]] || cp "$licence" "$NOTICES/common-licenses"
    done
    dpkg-query -Wf "${1##*/}"'\t${Package}\t${source:Package}=${source:Version}\n' "$package" \
        >>"$NOTICES/versions.txt"
}

add_libraries_of() {
    local names name
    names=$(patchelf --print-needed "$1")
    for name in $names; do
        [[ ! $name =~ $FROM_HOST && ! -e $LIB/$name ]] || continue
        install -m 644 "/lib/$MULTIARCH/$name" "$LIB"
        patchelf --set-rpath '$ORIGIN' "$LIB/$name"
        add_notice "/lib/$MULTIARCH/$name"
        add_libraries_of "$LIB/$name"
    done
}

# A version without a number, such as GLIBC_PRIVATE, sorts last and is refused too.
check_versions() {
    local versions version newest status=0
    versions=$(readelf -WV "$1" | awk '$2 == "Name:" && $3 ~ /^(GLIBC|OPENSSL)_/ { print $3 }')
    for version in $versions; do
        newest=${version%%_*}_${NEWEST[${version%%_*}]}
        ! printf '%s\n' "$version" "$newest" | sort --version-sort --check=quiet || continue
        echo "bundle: ${1#"$TREE"/} needs $version, but the limit is $newest:" \
            "$(readelf -W --dyn-syms "$1" | grep -oP "\w+(?=@$version\b)" | paste -sd ' ')" >&2
        status=1
    done
    return $status
}

mkdir -p "$LIB" "$NOTICES/common-licenses"
cat >"$NOTICES/versions.txt" <<'TEXT'
# The libraries in lib/hearsay are Debian's builds, with only their search path changed.
# PACKAGE.copyright has the licence, and `apt-get source SOURCE=VERSION` fetches the source code.
# LIBRARY PACKAGE SOURCE=VERSION
TEXT
for file in "$TREE"/bin/*; do
    patchelf --set-rpath '$ORIGIN/../lib/hearsay' "$file"
    add_libraries_of "$file"
done
shopt -s nullglob
status=0
for file in "$TREE"/bin/* "$LIB"/*; do
    check_versions "$file" || status=1
done
exit $status
