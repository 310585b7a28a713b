# Defaults for all teams of Acme.
defaults:
  timezone: Europe/Berlin
  captureStdout: true
  streamPrefix: "[{job_name} {stream_name}] "
  timeout: 60
