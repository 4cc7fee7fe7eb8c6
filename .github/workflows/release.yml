# Builds the packages for a release tag, and attaches them to a draft of the release.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

jobs:
  packages:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    # The libraries of later Debian releases need a glibc above 2.34.
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$PWD"
      - run: tools/dev package && tools/dev package tar
      - name: The archive has the tag's version, and runs a fleet
        run: |
          tree=$(mktemp -d)
          tar -xzf build-package/hearsay-*-linux-*.tar.gz -C "$tree" --strip-components=1
          env -C "$tree" PATH="$tree/bin:$PATH" "$PWD/tests/deploy/installed_fleet.sh" \
              "$tree/share/doc/hearsay/examples/fleet.conf" "${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.runner }}
          if-no-files-found: error
          path: |
            build-package/hearsay_*.deb
            build-package/hearsay-*-linux-*.tar.gz*

  draft:
    needs: packages
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "hearsay ${GITHUB_REF_NAME#v}" --notes '' hearsay*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
