# Runs the gate for each change, as parallel jobs, and the README's commands on macOS and Windows. Each
# night, and on request, it adds the long runs, each as a job. CONTRIBUTING.md describes the tiers.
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

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # Lists the jobs, each as a name and a command. The gate's jobs together run every step of .ci/run.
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
          list='gate-lint  .ci/run install changed lint release checks
          gate-verify     .ci/run install launcher training verify tutorial
          gate-modules    .ci/run install release modules left-behind
          gate-processes  .ci/run install release processes left-behind
          gate-alone      .ci/run install release alone
          gate-examples   .ci/run install clients migration packages'
          case $GITHUB_EVENT_NAME in
            schedule | workflow_dispatch) list+=$'\n'$(.ci/long | sed 's|.*|& .ci/long &|') ;;
          esac
          parts=$(jq -c -n -R '[inputs | capture("(?<name>[^ ]+) +(?<command>.+)")]' <<<"$list")
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  run:
    name: ${{ matrix.part.name }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.plan.outputs.parts) }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # .ci/install needs root and Debian's packages: Ubuntu has Chromium only as a snap.
    container:
      image: debian:12
      # The trial of the packages mounts /proc, and tests that kill processes need them reaped.
      options: --privileged --init --shm-size=2g
    env:
      LANG: C.UTF-8
      MOORING_CI_CACHE: /var/cache/mooring-ci
      # The first job to finish saves a cache, and only one long run builds the older releases.
      KIND: ${{ matrix.part.name == 'releases' && 'releases' || 'tools' }}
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

      # .ci/install takes the JDK and some programs from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false

      - uses: actions/cache@v4
        with:
          path: ${{ env.MOORING_CI_CACHE }}
          key: ci-${{ env.KIND }}-${{ hashFiles('**/pom.xml', '.ci/install', '.ci/releases') }}
          restore-keys: ci-${{ env.KIND }}-

      - run: ${{ matrix.part.command }}

      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-reports-${{ matrix.part.name }}
          path: |
            **/target/*-reports/
            **/target/test.log
          retention-days: 14

  desktop:
    name: ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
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
          java-version: 25
          cache: maven

      # The runners' own Maven may be older than the build requires.
      - name: Install Maven
        shell: bash
        working-directory: ${{ runner.temp }}
        run: |
          mvn -B -q dependency:copy -DoutputDirectory=. -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin
          tar -xzf apache-maven-3.10.3-bin.tar.gz
          echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"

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
          name: test-reports-${{ matrix.os }}
          path: |
            **/target/*-reports/
            **/target/test.log
          retention-days: 14

  # The one check that a protected branch has to require.
  ci:
    if: always()
    needs: [run, desktop]
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - env:
          RESULTS: ${{ needs.run.result }} ${{ needs.desktop.result }}
        run: test "$RESULTS" = "success success"
