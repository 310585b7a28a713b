# Reports and their receivers. The same in HCL: reports.hcl
defaults:
  statsd: {prefix: cron.web, host: 127.0.0.1, port: 8125}

jobs:
  billing:
    schedule: "0 2 1 * *"
    command: /usr/local/bin/billing
    captureStdout: true
    retries: 2
    retryDelay: 60s
    onFailure:
      retry: {maximumDelay: 600, backoffMultiplier: 5}
      notify:
        sentry:
          dsn: {fromEnvVar: SENTRY_DSN}
          environment: production
          extra: {team: billing, oncall: true}
    onPermanentFailure:
      notify:
        mail:
          from: cron@example.org
          to: billing@example.org, ops@example.org
          smtpHost: mail.example.org
          smtpPort: 587
          starttls: true
          username: cron
          password: {fromFile: /etc/yacron2/mail-password}
          subject: "{{ name }} has failed for good: {{ fail_reason }}"
    onSuccess:
      notify:
        shell:
          command: echo "$YACRON2_JOB_NAME ended at $(date)" >> /var/log/billing
    onMiss:
      notify:
        webhook:
          url: {fromEnvVar: CHAT_URL}
          body: '{"text": {{ ("missed: " ~ name) | tojson }}}'
    # monthly, so 32 days without a success are too many
    sla: {maxTimeSinceSuccessSeconds: 2764800, maxRuntimeSeconds: 7200}
    onLate:
      notify:
        slack: {fromEnvVar: SLACK_URL}
