# An unchanged configuration of yacron2 1.2.
defaults:
  shell: /bin/bash
  captureStdout: true
  captureStderr: true
  utc: false
  timezone: Europe/Berlin

jobs:
  - name: backup
    command: /usr/local/bin/backup --all
    schedule:
      minute: "15"
      hour: "3"
    concurrencyPolicy: Forbid
    onFailure:
      retry:
        maximumRetries: 3
        initialDelay: 60
        maximumDelay: 900
        backoffMultiplier: 3

  - name: report
    command: /usr/local/bin/report
    schedule: "0 6 1 * mon"
    clusterPolicy: Leader

web:
  listen:
    - http://127.0.0.1:8080

logging:
  version: 1
  disable_existing_loggers: false
  handlers:
    out:
      class: logging.StreamHandler
      stream: ext://sys.stdout
  root:
    level: INFO
    handlers: [out]
