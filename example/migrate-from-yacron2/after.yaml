# The same jobs in the current syntax. Both files have the same job-set ID.
dataDir: /var/lib/yacron2

logLevel: info
logging:
  stream: stdout

# Only root can open this socket. An http address needs a token if the agent runs as root.
web:
  listen: ["unix:///run/yacron2/api.sock"]

defaults:
  shell: /bin/bash
  captureStdout: true
  timezone: Europe/Berlin

jobs:
  - name: backup
    schedule: "15 3 * * *"
    command: /usr/local/bin/backup --all
    concurrencyPolicy: Forbid
    onFailure:
      retry: {maximumRetries: 3, initialDelay: 60, maximumDelay: 900, backoffMultiplier: 3}

  # A Monday that is also the first of a month. This is explicit, because cron would accept
  # either day.
  - name: report
    schedule: "0 6 1 * mon"
    dayMatch: and
    command: /usr/local/bin/report
    clusterPolicy: Leader
