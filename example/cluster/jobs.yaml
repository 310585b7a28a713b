# A job of each policy, every five seconds.
defaults:
  utc: true
  captureStdout: true

jobs:
  # Once per firing, on the leader, or not at all.
  send:
    schedule: "@every 5s"
    command: echo "invoices sent by $YACRON2_NODE for $YACRON2_FIRING"
    clusterPolicy: Leader
    overlap: skip
    lostAfter: 1m # overlap: skip stops waiting for a run on a dead node

  # At least once; on both sides during a network partition.
  renew:
    schedule: "@every 5s"
    command: echo "certificate renewed by $YACRON2_NODE"
    clusterPolicy: PreferLeader

  # On every node.
  rotate:
    schedule: "@every 5s"
    command: echo "log of $YACRON2_NODE rotated"
    clusterPolicy: EveryNode

  # Fails, and is tried again on the node that failed.
  flaky:
    command: test $((YACRON2_ATTEMPT % 2)) = 0
    schedule: "@every 20s"
    clusterPolicy: Leader
    retries: 2
    retryDelay: 2s
    onFailure:
      retry: {maximumDelay: 4}
