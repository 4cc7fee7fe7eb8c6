#!/usr/bin/env bash
# images.sh DIRECTORY PACKAGE PREVIOUS_TREE - builds the local cluster's images without
# Docker, from the minimal Debian in DIRECTORY/debian. hearsay:current follows the last stage of the
# Dockerfile. hearsay:previous has the programs and scripts of that tree.
set -euo pipefail
DIR=$1 PACKAGE=$2 PREVIOUS=$3 WORK=$1/layers

# instruction NAME: the arguments of that instruction in the Dockerfile's last stage.
instruction() {
    sed -e ':a' -e '/\\$/{N;s/\\\n//;ba}' deploy/Dockerfile | sed -n "s/^$1 //p" | tail -n 1
}

# image NAME:TAG CONFIG LAYER...: an archive as from `docker save`. A layer is a directory of WORK.
image() {
    local layer files=() sums=()
    for layer in "${@:3}"; do
        tar -C "$WORK/$layer" --numeric-owner -cf "$WORK/$layer.tar" .
        files+=("$layer.tar") sums+=("sha256:$(sha256sum <"$WORK/$layer.tar" | cut -c -64)")
    done
    printf '{"architecture":"%s","os":"linux","config":%s,"rootfs":%s}' \
        "$(dpkg --print-architecture)" "$2" \
        "{\"type\":\"layers\",\"diff_ids\":$(json_list "${sums[@]}")}" >"$WORK/config.json"
    printf '[{"Config":"config.json","RepoTags":["%s"],"Layers":%s}]' \
        "$1" "$(json_list "${files[@]}")" >"$WORK/manifest.json"
    tar -C "$WORK" -cf "$DIR/images/${1/:/-}.tar" manifest.json config.json "${files[@]}"
}

json_list() {
    echo "[$(printf '"%s"\n' "$@" | paste -sd ,)]"
}

rm -rf "$WORK" "$DIR/images"
mkdir -p "$DIR/images" "$WORK"/{pause,coredns}

gcc -Os -static -o "$WORK/pause/pause" -x c - <<<'#include <signal.h>
    #include <unistd.h>
    static void end(int s) { _exit(0); }
    int main(void) { signal(SIGTERM, end); signal(SIGCHLD, SIG_IGN); for (;;) pause(); }'
image pause:1 '{"User":"65535:65535","Entrypoint":["/pause"]}' pause

cp -L "$DIR/bin/coredns" "$WORK/coredns/"
for library in $(ldd "$WORK/coredns/coredns" 2>&1 | grep -o '/lib[^ ]*'); do
    cp -L --parents "$library" "$WORK/coredns/"
done
image coredns:1 '{"Entrypoint":["/coredns"]}' coredns

cp -a "$DIR/debian" "$WORK/current"
cp "$PACKAGE" "$WORK/current/tmp/"
chroot "$WORK/current" sh -c "$(instruction RUN)" >"$DIR/image.log" 2>&1 ||
    { tail -n 20 "$DIR/image.log" >&2; exit 1; }
rm -rf "$WORK"/current/{var/cache/apt,usr/share/{doc,man,locale,info}}
printf -v CONFIG '{"User":"%s","WorkingDir":"%s","Volumes":{"%s":{}},"Entrypoint":%s,"Cmd":%s,
    "Env":["PATH=/usr/sbin:/usr/bin","%s"]}' "$(instruction USER)" "$(instruction WORKDIR)" \
    "$(instruction VOLUME)" "$(instruction ENTRYPOINT)" "$(instruction CMD)" "$(instruction ENV)"
image hearsay:current "$CONFIG" current

install -Ds -t "$WORK/previous/usr/bin" "$PREVIOUS"/build/hearsay{d,ctl}
install -D -t "$WORK/previous/usr/share/hearsay" \
    "$PREVIOUS"/deploy/kubernetes/{hand-over,meet-peers,reload-keys}
image hearsay:previous "$CONFIG" current previous
rm -r "$WORK"
