# Common job settings. The same in YAML: jobs.yaml
defaults {
  timezone = "Europe/Berlin"
}

# A string is passed to the shell ...
job "disk-report" {
  schedule = "0 7 * * mon-fri"
  command  = "df -h / /srv | tail -n +2 | sort -k5"
}

# ... and a list is executed directly.
job "thumbnails" {
  schedule = "@every 90s"
  command  = ["/usr/local/bin/thumbnails", "--from", "/srv/my pictures"]
  env {
    THUMBNAIL_SIZE = 512
  }
  overlap      = "skip" # runs never overlap
  timeout      = 80
  kill_timeout = 5
}

# Retries after 10, 20 and 40 seconds, with jitter.
job "fetch-rates" {
  schedule = "5 */4 * * *"
  command  = "curl --fail --silent --location https://rates.example.org/today > /srv/rates"
  retries     = 3
  retry_delay = "10s"
  on_failure {
    retry {
      jitter = 0.2
    }
  }
}

# The last working day of a month, on time or not at all.
job "invoices" {
  schedule {
    minute       = 30
    hour         = 17
    day_of_month = "LW"
  }
  command           = "/usr/local/bin/invoices"
  starting_deadline = 0
}

# Once, when the agent starts.
job "warm-cache" {
  schedule       = "@reboot"
  command        = "/usr/local/bin/warm-cache"
  workdir        = "/srv"
  cluster_policy = "EveryNode"
}
