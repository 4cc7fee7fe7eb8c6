#!/bin/sh
# pure.sh ARCHIVE... - fails if a pure module calls anything but itself, the modules
# below it, and the few libc functions that have no side effects. The proof that
# the core does no I/O, reads no clock and allocates nothing is its symbol table.
# hs_topo_create() allocates, so the core may fill a topology but not make one.
set -eu

allowed='mem(cpy|move|set|cmp)|strcmp|__popcountdi2|_GLOBAL_OFFSET_TABLE_|hs_assert_fail|hs_is_printable'
allowed="$allowed|hs_(wire|prefilter|core|topo|tags|tag_layers|services|prng|guard|lease)_[a-z0-9_]+|(wire|core|guard|lease)_[a-z0-9_]+"
banned='hs_topo_(create|destroy)|(hs_)?guard_io_[a-z0-9_]+'
instrumented='__(asan|ubsan|tsan|sanitizer|llvm_prof)[a-z0-9_]*'

[ $# -gt 0 ] || { echo "usage: pure.sh ARCHIVE..." >&2; exit 2; }
status=0
for archive in "$@"; do
    [ -r "$archive" ] || { echo "$archive: no such archive" >&2; exit 2; }
    # Not nm: of code for the link-time optimiser it leaves out what the compiler knows, like malloc.
    used=$(readelf -sW "$archive" | awk 'NF != 8 { next }
        $7 == "UND" { used[$8] } $7 != "UND" && $5 == "GLOBAL" { defined[$8] }
        END { for (name in used) if (!(name in defined)) print name }' | sort)
    if echo "$used" | grep -Eqx "$instrumented"; then
        echo "$archive: instrumented build, not checked"
        continue
    fi
    bad=$(echo "$used" | grep -Evx "$allowed" || true; echo "$used" | grep -Ex "$banned" || true)
    bad=$(echo "$bad" | xargs)
    if [ -n "$bad" ]; then
        echo "$archive is not pure; it uses: $bad" >&2
        status=1
    fi
done
exit $status
