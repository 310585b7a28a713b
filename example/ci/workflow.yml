# A GitHub Actions workflow for a repository with its jobs in jobs/. Save it as .github/workflows/jobs.yml.
#
# The runner needs yacron2 and a route to one node. Each node needs `apply: {signers: FILE}`, with the public
# key from: ssh-keygen -t ed25519 -N "" -C ci -f ci-key
#
# Pull requests get a token that may only read, so their plan does not compare secrets. Only the environment
# "production" has the private key: restrict it to the branch main.
name: jobs

on:
  pull_request:
    paths: ["jobs/**"]
  push:
    branches: [main]
    paths: ["jobs/**"]

permissions:
  contents: read

env:
  YACRON2_HTTP_ADDR: ${{ vars.YACRON2_HTTP_ADDR }}

jobs:
  plan:
    if: github.event_name == 'pull_request'
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v5
      - name: plan
        env:
          YACRON2_HTTP_TOKEN: ${{ secrets.YACRON2_READ_TOKEN }}
        shell: bash
        run: yacron2 plan jobs/ | sed 's/^/    /' | tee -a "$GITHUB_STEP_SUMMARY"

  apply:
    if: github.event_name == 'push'
    runs-on: self-hosted
    environment: production
    concurrency: apply
    steps:
      - uses: actions/checkout@v5
      - name: apply
        env:
          YACRON2_HTTP_TOKEN: ${{ secrets.YACRON2_OPERATE_TOKEN }}
          SIGNING_KEY: ${{ secrets.YACRON2_SIGNING_KEY }}
          CLUSTER: ${{ vars.YACRON2_CLUSTER }} # from: yacron2 apply -history
        shell: bash
        run: yacron2 apply -auto-approve -cluster "${CLUSTER:?}" -key <(echo "$SIGNING_KEY") -m "commit $GITHUB_SHA" jobs/
