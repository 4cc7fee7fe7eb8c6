# shellcheck shell=bash
# The last part of inside.sh: an upgrade from OLD_PACKAGE.

# Pastes the guide's commands into a shell that continues after a failure.
follow_the_upgrade_guide() {
    dpkg-deb --fsys-tarfile "$PACKAGE" | tar -xO ./usr/share/doc/hearsay/guides/upgrading.md |
        awk '/^```$/ { exit } is_block; /^```sh$/ { is_block = 1 }' >/tmp/steps
    env -C /tmp/upgrade bash /tmp/steps
}

a_member_survives_an_upgrade() {
    local UNIT=hearsayd@fleet pid old
    mkdir -p /tmp/upgrade/new
    cp "$PACKAGE" /tmp/upgrade/new
    claim "the earlier release installs" dpkg --install "$OLD_PACKAGE"
    echo 'bus-allow private' >>/etc/hearsay/fleet.conf
    claim "and starts a member" systemctl start $UNIT
    sed -i '/^bus-allow/d' /etc/hearsay/fleet.conf # the new release refuses this file
    pid=$(pid) old=$(hearsayd --version)
    claim "the guide's steps print the line to add" \
        prints "'bus-allow private'" follow_the_upgrade_guide
    claim "and install nothing" [ "$(hearsayd --version)" = "$old" ]
    claim "an installation prints that line too" \
        prints "'bus-allow private'" dpkg --install "$PACKAGE"
    claim "neither restarts the member" shows MainPID "$pid" $UNIT
    echo 'bus-allow private' >>/etc/hearsay/fleet.conf
    claim "with that line, an installation is silent" not prints WARNING dpkg --install "$PACKAGE"
    claim "and the guide's steps succeed" follow_the_upgrade_guide
    claim "and restart the member" not shows MainPID "$pid" $UNIT
    printf '%s\n' 'fleet prod' 'bind 0.0.0.0' >>"$CONF"
    claim "a changed file gets its warning before its first start" \
        prints "refuses $CONF" dpkg --install "$PACKAGE"
}
