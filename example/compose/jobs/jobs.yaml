dataDir: /var/lib/yacron2
shutdownTimeout: 60s

defaults:
  overlap: skip

jobs:
  # This job runs in the container of the service app.
  page:
    schedule: "* * * * *"
    container: app
    command: date >/srv/index.html
    timeout: 30s

  # Each run of this job gets a new container.
  dump:
    schedule: "0 3 * * *"
    image: postgres:18
    network: shop_default
    volumes: ["shop_backups:/backup"]
    env: {PGPASSWORD: {fromEnvVar: DB_PASSWORD}}
    command: pg_dump -h db -U app -f /backup/app-$YACRON2_DATE.sql app
    timeout: 1h
