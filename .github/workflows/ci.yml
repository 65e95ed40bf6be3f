# Runs all of .ci/run for each change, as a matrix: one job for what a new user does, and one for
# each shard. Further jobs run the README's commands on macOS and Windows.
# CONTRIBUTING.md describes the steps.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # .ci/shards alone knows how many shards there are.
  plan:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          parts=$(.ci/shards all | jq -c -s '["new-user"] + map("shard-\(.)")')
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  run:
    name: ${{ matrix.part }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.plan.outputs.parts) }}
    runs-on: ubuntu-latest
    timeout-minutes: 75
    # .ci/install needs root and Debian's packages: Ubuntu has Chromium only as a snap.
    container:
      image: debian:12
      # The trial of the packages mounts /proc, and tests that kill processes need them reaped.
      options: --privileged --init --shm-size=2g
    env:
      LANG: C.UTF-8
      MOORING_CI_CACHE: /var/cache/mooring-ci
      PART: ${{ matrix.part }}
      # The first job to finish saves a cache, and only that of a shard has the earlier releases.
      KIND: ${{ matrix.part == 'new-user' && 'new-user' || 'shard' }}
    steps:
      # Without Git, the checkout would be an archive without history.
      - name: Install what a bare image lacks
        run: |
          apt-get update -q
          apt-get install -y -q --no-install-recommends \
            bzip2 ca-certificates curl git iproute2 openssl procps unzip zstd
          git config --system --add safe.directory '*'

      - uses: actions/checkout@v4
        with:
          # .ci/releases builds the earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false

      # .ci/install takes the newest JDK and some programs from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false

      - uses: actions/cache@v4
        with:
          path: ${{ env.MOORING_CI_CACHE }}
          key: ci-${{ env.KIND }}-${{ hashFiles('**/pom.xml', '.ci/install', '.ci/releases') }}
          restore-keys: ci-${{ env.KIND }}-

      - name: Follow the manual, as a new user does
        if: env.KIND == 'new-user'
        run: .ci/run install lint launcher tutorial verify

      - name: Run the static checks and a shard
        if: env.KIND == 'shard'
        run: .ci/run install releases checks "$PART"

      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-reports-${{ matrix.part }}
          path: |
            **/target/*-reports/
            **/target/test.log
          retention-days: 14

  desktop:
    name: ${{ matrix.os }}, Java ${{ matrix.java }}
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
        java: [17, 21, 25]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    env:
      LAUNCHER: ${{ matrix.os == 'windows-latest' && './mooring.cmd' || './mooring' }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven

      - name: Serve, convert the store, and compare the engines
        shell: bash
        run: |
          serve() {
            "$LAUNCHER" "$@" &
            curl -fs --retry 600 --retry-delay 1 --retry-all-errors http://127.0.0.1:2379/readyz
          }
          stop() {
            if [ "$RUNNER_OS" = Windows ]; then
              taskkill //F //T //PID "$(cat /proc/$!/winpid)"
            else
              kill $!
            fi
            wait
          }
          serve
          "$LAUNCHER" put greeting hello
          stop
          serve --storage-engine rocksdb
          "$LAUNCHER" get greeting | grep hello
          stop
          "$LAUNCHER" bench --warm-up 1 --rounds 1 --seconds 1

      - run: mvn -B verify

      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-reports-${{ matrix.os }}-${{ matrix.java }}
          path: |
            **/target/*-reports/
            **/target/test.log
          retention-days: 14

  # The one check that a protected branch has to require, however many shards there are.
  ci:
    if: always()
    needs: [run, desktop]
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - env:
          RESULTS: ${{ needs.run.result }} ${{ needs.desktop.result }}
        run: test "$RESULTS" = "success success"
