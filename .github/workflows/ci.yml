name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    name: ${{ matrix.parts }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        parts: [test, slow, api format smoke]
    steps:
      - uses: actions/checkout@v4
        with:
          # The last release is built from its commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - uses: actions/cache@v4
        with:
          path: |
            ~/.nuget/packages
            ~/.cache/clusteractors
          key: ${{ runner.os }}-${{ matrix.parts }}-${{ hashFiles('Directory.Packages.props', '.config/dotnet-tools.json', '.ci/previous-release') }}
      - run: .ci/run ${{ matrix.parts }}
