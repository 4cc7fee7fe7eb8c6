# shellcheck shell=bash
# package: the Debian package and the binary archive. Both have the programs of one build.

PACKAGE_DIR=build-package

the_package() {
    find $PACKAGE_DIR -maxdepth 1 -name 'hearsay_*.deb'
}

the_archive() {
    find $PACKAGE_DIR -maxdepth 1 -name 'hearsay-*-linux-*.tar.gz'
}

# With the flags that Debian builds its own packages with.
build_for_packages() {
    local flags
    need "${BUILD_PACKAGES[@]}" dpkg-dev file
    flags="$(dpkg-buildflags --get CFLAGS) $(dpkg-buildflags --get CPPFLAGS)"
    CFLAGS="$flags -fPIE" LDFLAGS="$(dpkg-buildflags --get LDFLAGS) -pie" configure $PACKAGE_DIR \
        -DCMAKE_BUILD_TYPE=Release -DCMAKE_INSTALL_PREFIX=/usr -DBUILD_TESTING=OFF
    say "Compiling the programs, which takes a few minutes the first time"
    with_huge_pages cmake --build $PACKAGE_DIR -j "$JOBS" --target deploy |
        sed -uE 's,^\[([0-9]*00)/([0-9]+)\] .*,  \1 of \2 files,; /^\[[0-9]+\//d' >&2 ||
        die "the build in $PACKAGE_DIR failed (above)"
}

package_deb() {
    rm -f $PACKAGE_DIR/hearsay_*.deb
    build_for_packages
    (cd $PACKAGE_DIR && quietly cpack.log cpack -G DEB) || die "cpack failed (above)"
    echo "The package is $(the_package)."
}

# The archive has the package's /usr, with units for /usr/local. It has no /etc, so that unpacking
# never replaces a configuration file.
package_tar() {
    local stage=$PACKAGE_DIR/stage name
    need patchelf
    rm -rf $stage $PACKAGE_DIR/hearsay-*-linux-*.tar.gz{,.sha256}
    build_for_packages
    name=hearsay-$(<$PACKAGE_DIR/version.txt)-linux-
    name+=$(dpkg-architecture -f ${DEB_HOST_ARCH:+-a "$DEB_HOST_ARCH"} -q DEB_HOST_GNU_CPU)
    DESTDIR=$ROOT/$stage quietly $stage.log cmake --install $PACKAGE_DIR --strip
    rm $stage/usr/share/doc/hearsay/changelog.Debian.gz
    mv $stage/usr/share/zsh/{vendor-completions,site-functions}
    sed -i 's,^ExecStart=/usr/,&local/,' $stage/usr/lib/systemd/system/*.service
    install deploy/ansible/roles/hearsay/files/send-command $stage/usr/share/hearsay
    say "Bundling the libraries"
    deploy/bundle.sh $stage/usr ||
        die "the programs cannot be made portable (above). The archive must be built on Debian 12."
    mv $stage/usr "$stage/$name"
    tar -C $stage --sort=name --owner=root:0 --group=root:0 --mode=u+w,go=rX,a-s \
        -czf "$PACKAGE_DIR/$name.tar.gz" "$name"
    (cd $PACKAGE_DIR && sha256sum "$name.tar.gz" >"$name.tar.gz.sha256")
    rm -r $stage
    echo "The archive is $(the_archive)."
}

verb_package() {
    case $* in
    "" | deb) package_deb ;;
    tar) package_tar ;;
    *) die "package takes 'deb' or 'tar', not '$*'" ;;
    esac
}
