# The jobs of both manifests, to be loaded into a ConfigMap with kubectl.
defaults:
  utc: true
  captureStdout: true

jobs:
  send:
    schedule: "* * * * *"
    command: echo "invoices sent by $YACRON2_NODE for $YACRON2_FIRING"
    clusterPolicy: Leader
    overlap: skip
    lostAfter: 1m # overlap: skip stops waiting for a run on a dead node

  renew:
    schedule: "* * * * *"
    command: echo "certificate renewed by $YACRON2_NODE"
    clusterPolicy: PreferLeader

  rotate:
    schedule: "*/5 * * * *"
    command: echo "log of $YACRON2_NODE rotated"
    clusterPolicy: EveryNode
