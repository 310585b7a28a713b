# A GitHub Actions workflow for a repository with its jobs in jobs/. Save it as .github/workflows/jobs.yml.
#
# The runners need yacron2 and a route to one node. Each node needs `apply: {signers: FILE}`, with the public
# key from: ssh-keygen -t ed25519 -N "" -C ci -f ci-key
#
# Pull requests get a token that may only read, so their plan does not compare secrets. Only the environment
# "production" has the private key and the token for apply: restrict it to the branch main.
#
# Never let a pull request run on a machine that later runs apply. A pull request can edit this file to run any
# command, and can leave a process behind that reads the signing key of the next deployment. That key can run jobs
# as root on every node. Put separate machines into the two runner groups below, and limit the group yacron2-apply
# to the workflow OWNER/REPOSITORY/.github/workflows/jobs.yml@refs/heads/main. Without that limit, or with labels
# instead of groups, a pull request can select the runners of apply by changing runs-on. If your GitHub plan cannot
# limit a group to a workflow, use ephemeral runners, each on a fresh machine that is destroyed after one job.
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
    runs-on: {group: yacron2-plan}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - name: plan
        env:
          YACRON2_HTTP_TOKEN: ${{ secrets.YACRON2_READ_TOKEN }}
        shell: bash
        run: yacron2 plan jobs/ | sed 's/^/    /' | tee -a "$GITHUB_STEP_SUMMARY"

  apply:
    if: github.event_name == 'push'
    runs-on: {group: yacron2-apply}
    environment: production
    concurrency: apply
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - name: apply
        env:
          YACRON2_HTTP_TOKEN: ${{ secrets.YACRON2_OPERATE_TOKEN }}
          SIGNING_KEY: ${{ secrets.YACRON2_SIGNING_KEY }}
          CLUSTER: ${{ vars.YACRON2_CLUSTER }} # from: yacron2 apply -history
        shell: bash
        run: yacron2 apply -auto-approve -cluster "${CLUSTER:?}" -key <(echo "$SIGNING_KEY") -m "commit $GITHUB_SHA" jobs/
