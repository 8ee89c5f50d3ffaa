name: CI

on:
  push:
    branches: [main]
  pull_request:
  # The workflows Release and Nightly call this one.
  workflow_call:
    inputs:
      parts:
        description: A JSON list with the parts of .ci/run for each job. The default has all parts that a push runs.
        type: string
      strict:
        description: Whether to run as root with the newest PostgreSQL, and to fail if a test is skipped.
        type: boolean
      minutes:
        description: The time limit of each job.
        type: number

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    name: ${{ matrix.parts }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes || 90 }}
    strategy:
      fail-fast: false
      matrix:
        parts: ${{ fromJSON(inputs.parts || '["test", "core", "format scripts smoke", "slow pg", "fleets", "packages"]') }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The last release is built from its commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/cache@v6
        with:
          path: |
            ~/.nuget/packages
            ~/.cache/clusteractors
          key: ${{ runner.os }}-${{ matrix.parts }}-${{ hashFiles('Directory.Packages.props', '.config/dotnet-tools.json', '.ci/previous-release') }}
      - if: ${{ !inputs.strict }}
        run: .ci/run ${{ matrix.parts }}
      - if: inputs.strict
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - if: inputs.strict
        name: Run .ci/run --strict ${{ matrix.parts }} as root
        run: |
          # A test limits the memory of a child cgroup. Only the root cgroup can have both processes and such a child.
          echo $$ | sudo tee /sys/fs/cgroup/cgroup.procs
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/run --strict ${{ matrix.parts }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: evidence ${{ matrix.parts }}
          path: |
            artifacts/evidence
            artifacts/test-results
      - if: inputs.strict
        name: Let the runner save its cache
        run: sudo chown -R "$USER" ~/.nuget ~/.cache

  compose:
    name: ${{ matrix.file }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        include:
          - { file: compose.yaml, service: manager-1 }
          - { file: compose.postgresql.yaml, service: node }
    env:
      COMPOSE_FILE: docker/${{ matrix.file }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Create the secrets
        run: |
          umask 077
          head -c 32 /dev/urandom | base64 > docker/fleet.secret
          echo "POSTGRES_PASSWORD=$(openssl rand -hex 24)" > docker/.env
          sudo chown 1654 docker/fleet.secret
      - run: docker compose -f "$COMPOSE_FILE" up --build --wait --wait-timeout 300
      - name: Write a key through a published port
        run: |
          address=$(docker compose -f "$COMPOSE_FILE" port --index 1 ${{ matrix.service }} 9090)
          for _ in $(seq 30); do
            docker run --rm --network host clusteractors try 'op=put&key=a&value=1' --manager "127.0.0.1:${address##*:}" | grep '< ok=1' && exit 0
            sleep 2
          done
          exit 1
      - if: failure()
        run: docker compose -f "$COMPOSE_FILE" logs

  # Most tests that start a node as a process need Linux. These projects run their nodes inside the test process.
  platform:
    name: ${{ matrix.os }}
    # A release depends only on the supported platform.
    if: ${{ !inputs.strict }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Test the store, replication, rooms and hubs
        shell: bash
        run: |
          status=0
          for part in Store Replication FleetStore Rooms SignalR; do
            dotnet test "tests/ClusterActors.$part.Tests" --blame-hang-timeout 10m --blame-hang-dump-type none || status=1
            dotnet test "tests/ClusterActors.$part.Tests" --no-build -s tests/slow.runsettings --filter Category=Gate \
              --blame-hang-timeout 10m --blame-hang-dump-type none || status=1
          done
          exit "$status"
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: evidence ${{ matrix.os }}
          path: artifacts/evidence
