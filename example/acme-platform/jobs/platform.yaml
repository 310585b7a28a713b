# Maintenance jobs, which run on every node.
include: [_common.yaml]
defaults:
  clusterPolicy: EveryNode

jobs:
  platform/rotate-logs:
    schedule: "15,45 * * * * * *"
    command: echo "logs of $YACRON2_NODE rotated"

  platform/hello:
    schedule: "@reboot"
    command: echo "$YACRON2_NODE is up"

  # Hangs until its time limit ends it.
  platform/stuck:
    schedule: "50 * * * * * *"
    command: sleep 3600
    timeout: 3
    killTimeout: 1
