# Billing jobs run at most once.
include: [_common.yaml]
defaults:
  clusterPolicy: Leader
  overlap: skip
  lostAfter: 5m # overlap: skip stops waiting for a run on a dead node
  startingDeadline: 60

jobs:
  billing/invoices:
    schedule: "@every 10s"
    command: echo "12 invoices sent for $YACRON2_FIRING"

  billing/payments:
    schedule: "5-59/10 * * * * * *"
    command: sleep 2; echo "payments booked"

  # The bank's server fails every second request.
  billing/statements:
    schedule: "0,30 * * * * * *"
    command: |
      test $((YACRON2_ATTEMPT % 2)) = 0 || { echo "the bank does not answer"; exit 75; }
      echo "statements fetched at attempt $YACRON2_ATTEMPT"
    retries: 3
    retryDelay: 2s
    onFailure:
      retry: {maximumDelay: 10}

  billing/ledger:
    schedule: "20 * * * * * *"
    command: echo "ledger closed by $YACRON2_NODE"
