name: Gate

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        # The parts are defined in .ci/run. Each has its own machine here, so the parts that run only if named add no time.
        part: [basic, costly, static, simulation, stores, containers, chaos, browser, gossip, race, problems, systems]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: golang:1.27-bookworm
      # Tests create namespaces, mounts and cgroups, and expect that orphans are reaped.
      options: --privileged --cgroupns=host --init
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # tests build older versions from the history
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - id: go
        run: echo "version=$(go env GOVERSION)" >>"$GITHUB_OUTPUT"
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: |
            ~/.cache/go-build
            ~/.cache/golangci-lint
          key: ${{ matrix.part }}-${{ steps.go.outputs.version }}-${{ hashFiles('go.sum', 'tools/*/go.sum') }}
      - run: .ci/run ${{ matrix.part }}

  quickstart:
    strategy:
      fail-fast: false
      matrix:
        buildkit: ["1", "0"] # 0 selects the builder that Docker uses without buildx
    env:
      DOCKER_BUILDKIT: ${{ matrix.buildkit }}
    runs-on: ubuntu-24.04 # has Docker and Compose
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - run: sh scripts/quickstart

  smoke:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    env:
      CGO_ENABLED: "0"
      YACRON2_E2E_BINARY: ${{ github.workspace }}/bin/yacron2${{ startsWith(matrix.os, 'windows') && '.exe' || '' }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version-file: go.mod
      - run: go build -o bin/ .
      - run: go test -count=1 ./test/smoke
      - if: runner.os == 'macOS'
        run: go test -count=1 ./agent/boot
