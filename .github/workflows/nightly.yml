name: Nightly

on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test-full:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      image: golang:1.26-bookworm
      # Tests create namespaces, mounts and cgroups, and expect that orphans are reaped.
      options: --privileged --cgroupns=host --init
      # podman and test/hosttest mount overlays, which cannot write to the container's own overlay.
      volumes:
        - /tmp
        - /var/lib/containers
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests build older versions from the history
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/install full
      - run: make --keep-going vuln test-full
