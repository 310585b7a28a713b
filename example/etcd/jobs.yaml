# A job of each policy. Leader jobs see the fencing token.
defaults:
  utc: true
  captureStdout: true

jobs:
  send:
    schedule: "@every 5s"
    command: echo "invoices sent by $YACRON2_NODE with token $YACRON2_FENCING_TOKEN"
    clusterPolicy: Leader
    overlap: skip
    lostAfter: 1m # overlap: skip stops waiting for a run on a dead node

  renew:
    schedule: "@every 5s"
    command: echo "certificate renewed by $YACRON2_NODE"
    clusterPolicy: PreferLeader

  rotate:
    schedule: "@every 5s"
    command: echo "log of $YACRON2_NODE rotated"
    clusterPolicy: EveryNode
