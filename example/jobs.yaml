# Common job settings. The same in HCL: jobs.hcl
defaults:
  timezone: Europe/Berlin

jobs:
  # A string is passed to the shell ...
  disk-report:
    schedule: "0 7 * * mon-fri"
    command: df -h / /srv | tail -n +2 | sort -k5

  # ... and a list is executed directly.
  thumbnails:
    schedule: "@every 90s"
    command: [/usr/local/bin/thumbnails, --from, /srv/my pictures]
    env:
      THUMBNAIL_SIZE: "512"
    overlap: skip  # runs never overlap
    timeout: 80
    killTimeout: 5

  # Retries after 10, 20 and 40 seconds, with jitter.
  fetch-rates:
    schedule: "5 */4 * * *"
    command: curl --fail --silent --location https://rates.example.org/today > /srv/rates
    retries: 3
    retryDelay: 10s
    onFailure:
      retry: {jitter: 0.2}

  # The last working day of a month, on time or not at all.
  invoices:
    schedule: {minute: "30", hour: "17", dayOfMonth: LW}
    command: /usr/local/bin/invoices
    startingDeadline: 0

  # Once, when the agent starts.
  warm-cache:
    schedule: "@reboot"
    command: /usr/local/bin/warm-cache
    workdir: /srv
    clusterPolicy: EveryNode
