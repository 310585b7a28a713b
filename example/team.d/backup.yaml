include: [_common.yaml]
jobs:
  backup:
    schedule: "15 3 * * *"
    command: restic backup --quiet /home
    overlap: skip
  restore-test:
    schedule: "0 5 * * sun"
    command: restic restore latest --target /tmp/restore-test && rm -r /tmp/restore-test
    timeout: 3600
