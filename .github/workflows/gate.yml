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
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: golang:1.26-bookworm
      # Tests create namespaces, mounts and cgroups, and expect that orphans are reaped.
      options: --privileged --cgroupns=host --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests build older versions from the history
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/run
