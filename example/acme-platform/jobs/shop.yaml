# Shop jobs may run twice rather than be missed, except for the newsletter.
include: [_common.yaml]
defaults:
  clusterPolicy: PreferLeader

jobs:
  shop/warm-cache:
    schedule: "@every 5s"
    command: echo "cache warm"

  shop/reindex:
    schedule: "10,40 * * * * * *"
    command: |
      i=0; while [ $i -lt 500000 ]; do i=$((i + 1)); done
      echo "$i articles indexed"
    overlap: replace

  shop/newsletter:
    schedule: "30 * * * * * *"
    command: echo "newsletter of $YACRON2_FIRING sent"
    clusterPolicy: Leader

  # Runs once per job set, on one node.
  shop/migrate:
    schedule: "@reboot"
    command: echo "tables migrated by $YACRON2_NODE"
    clusterPolicy: Leader
