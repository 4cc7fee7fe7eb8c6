# The jobs of .ci/run for every push and pull request, and those of .ci/nightly every night.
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

env:
  SCRIPT: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && '.ci/run' || '.ci/nightly' }}

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "jobs=$("$SCRIPT" --list | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  check:
    name: ${{ matrix.job }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.list.outputs.jobs) }}
    runs-on: ubuntu-latest
    # Each script ends its job earlier, so that the summary and the log are kept.
    timeout-minutes: 120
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
      # Other versions of Redis, Consul and Helm come from conda-forge.
      - if: env.SCRIPT == '.ci/nightly'
        uses: mamba-org/setup-micromamba@v2
      - run: '"$SCRIPT" ${{ matrix.job }}'
        env:
          HS_ANALYZE_SINCE: ${{ github.event.pull_request.base.sha || github.event.before }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.job }}
          path: |
            build/logs
            build/trials
            build-fuzz/*-crash-*
