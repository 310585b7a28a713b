# An application, its database, and an agent that runs their jobs in containers:
#
#     cd example/compose
#     export DB_PASSWORD=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
#     docker compose up --build --detach
#
# Things to try:
#
#     docker compose exec cron yacron2 run -wait dump
#     docker compose exec cron yacron2 job history page
#     docker compose up --detach --force-recreate app    # a run that is due waits for the new container
#     docker compose up --detach --force-recreate cron   # the next agent records the runs in progress

name: shop

services:
  app:
    image: python:3.14-alpine
    command: [python, -m, http.server, --directory, /srv]
    stop_grace_period: 1s # This server ignores SIGTERM as the first process.

  db:
    image: postgres:18
    environment:
      POSTGRES_USER: app
      POSTGRES_PASSWORD: ${DB_PASSWORD:?choose a password for the database}
    volumes:
      - database:/var/lib/postgresql
      - backups:/backup # Compose creates only the volumes that a service uses.

  cron:
    build: {context: ../.., args: {PROGRAM: source}}
    hostname: cron # The history names the node after it.
    environment:
      DB_PASSWORD: ${DB_PASSWORD}
    stop_grace_period: 2m
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock # This gives the agent root's power on the host.
      - cron:/var/lib/yacron2
      - ./jobs:/etc/yacron2.d:ro

volumes:
  database:
  backups:
  cron:
