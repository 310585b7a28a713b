# Twelve jobs that keep a processor busy for some seconds, one every five seconds, and some
# that don't.
x-crunch: &crunch |
  i=0
  while [ $i -lt "$COUNT" ]; do i=$((i + 1)); done
  echo "$YACRON2_JOB_NAME counted to $i on $YACRON2_NODE"

defaults:
  utc: true
  captureStdout: true
  overlap: skip
  timeout: 50
  clusterPolicy: Leader

jobs:
  crunch-00:
    schedule: "0 * * * * * *"
    command: *crunch
  crunch-01:
    schedule: "5 * * * * * *"
    command: *crunch
  crunch-02:
    schedule: "10 * * * * * *"
    command: *crunch
  crunch-03:
    schedule: "15 * * * * * *"
    command: *crunch
  crunch-04:
    schedule: "20 * * * * * *"
    command: *crunch
  crunch-05:
    schedule: "25 * * * * * *"
    command: *crunch
  crunch-06:
    schedule: "30 * * * * * *"
    command: *crunch
  crunch-07:
    schedule: "35 * * * * * *"
    command: *crunch
  crunch-08:
    schedule: "40 * * * * * *"
    command: *crunch
  crunch-09:
    schedule: "45 * * * * * *"
    command: *crunch
  crunch-10:
    schedule: "50 * * * * * *"
    command: *crunch
  crunch-11:
    schedule: "55 * * * * * *"
    command: *crunch

  invoices:
    schedule: "@every 10s"
    command: echo "invoices sent by $YACRON2_NODE"
  renewal:
    schedule: "@every 15s"
    command: echo "certificate renewed by $YACRON2_NODE"
    clusterPolicy: PreferLeader
  rotation:
    schedule: "@every 30s"
    command: echo "log of $YACRON2_NODE rotated"
    clusterPolicy: EveryNode
