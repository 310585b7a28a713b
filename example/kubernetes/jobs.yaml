# The jobs of both manifests, to be loaded into a ConfigMap with kubectl.
defaults:
  utc: true
  captureStdout: true

jobs:
  - name: send
    schedule: "* * * * *"
    command: echo "invoices sent by $YACRON2_NODE for $YACRON2_FIRING"
    clusterPolicy: Leader
    concurrencyPolicy: Forbid
    lostAfter: 1m # Forbid stops waiting for a run on a dead node

  - name: renew
    schedule: "* * * * *"
    command: echo "certificate renewed by $YACRON2_NODE"
    clusterPolicy: PreferLeader

  - name: rotate
    schedule: "*/5 * * * *"
    command: echo "log of $YACRON2_NODE rotated"
    clusterPolicy: EveryNode
