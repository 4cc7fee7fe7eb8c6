# CI for every push and pull request, and the nightly job.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 60 || 360 }}
    container:
      image: debian:12
      # The tests need io_uring, network namespaces, nftables and systemd-nspawn.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$PWD"
      # Redis 6.2, 7.4 and 8.8 come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
      - if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: .ci/run
        env:
          HS_ANALYZE_SINCE: ${{ github.event.pull_request.base.sha || github.event.before }}
      # A hosted job may take six hours, which is less than a whole night.
      - if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: tools/dev nightly 50
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: |
            build/ci-*.log
            build/trials
            build-fuzz/*-crash-*
