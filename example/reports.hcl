# Reports and their receivers. The same in YAML: reports.yaml
defaults {
  statsd {
    prefix = "cron.web"
    host   = "127.0.0.1"
    port   = 8125
  }
}

job "billing" {
  schedule       = "0 2 1 * *"
  command        = "/usr/local/bin/billing"
  capture_stdout = true
  retries        = 2
  retry_delay    = "60s"

  on_failure {
    retry {
      maximum_delay      = 600
      backoff_multiplier = 5
    }
    notify {
      sentry {
        dsn         = env("SENTRY_DSN")
        environment = "production"
        extra = {
          team   = "billing"
          oncall = true
        }
      }
    }
  }

  on_permanent_failure {
    notify {
      mail {
        from      = "cron@example.org"
        to        = "billing@example.org, ops@example.org"
        smtp_host = "mail.example.org"
        smtp_port = 587
        starttls  = true
        username  = "cron"
        password  = file("/etc/yacron2/mail-password")
        subject   = "{{ name }} has failed for good: {{ fail_reason }}"
      }
    }
  }

  on_success {
    notify {
      shell {
        command = "echo \"$YACRON2_JOB_NAME ended at $(date)\" >> /var/log/billing"
      }
    }
  }

  on_miss {
    notify {
      webhook {
        url  = env("CHAT_URL")
        body = "{\"text\": {{ (\"missed: \" ~ name) | tojson }}}"
      }
    }
  }

  # monthly, so 32 days without a success are too many
  sla {
    max_time_since_success_seconds = 2764800
    max_runtime_seconds            = 7200
  }

  on_late {
    notify {
      slack = env("SLACK_URL")
    }
  }
}
