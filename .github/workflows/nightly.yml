name: Nightly

on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The parts run in parallel, because together they can exceed GitHub's limit of six hours for a job.
  test-full:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [long, race, hosts, chaos] # defined in GNUmakefile
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      image: golang:1.27-bookworm
      # Tests create namespaces, mounts and cgroups, and expect that orphans are reaped.
      options: --privileged --cgroupns=host --init
      # podman and test/hosttest mount overlays, which cannot write to the container's own overlay.
      volumes:
        - /tmp
        - /var/lib/containers
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # tests build older versions from the history
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/install full
      - run: make --keep-going test-full PART=${{ matrix.part }}
      - if: ${{ !cancelled() && matrix.part == 'long' }}
        run: make vuln

  # The gate uses conda-forge's Consul, which is old.
  consul:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    services:
      consul:
        image: hashicorp/consul:latest # runs a development server by default
        ports: ["8500:8500"]
        options: --health-cmd "consul operator raft list-peers" --health-interval 2s --health-retries 30
    env:
      YACRON2_TEST_CONSUL_ADDR: http://127.0.0.1:8500
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version-file: go.mod
      - run: >-
          go test -count=1 -timeout 25m -exec "sh $PWD/scripts/selected-tests"
          -run '^TestManagers$|^TestStates$|^TestLargestStates$|^TestConformance$/^late$' ./lease/consul
