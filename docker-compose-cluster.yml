# Three nodes with a temporary CA, and a job of each policy:
#
#     docker compose -f docker-compose-cluster.yml up --build
#
# The nodes' dashboards are on http://localhost:8080, 8081 and 8082. The service `certificates`
# prints the token that they ask for. Things to try:
#
#     alias on='docker compose -f docker-compose-cluster.yml exec'
#     on yacron-a yacron2 members              # list the nodes
#     docker compose -f docker-compose-cluster.yml stop yacron-a
#     on yacron-b yacron2 leader               # yacron-b took over
#     docker compose -f docker-compose-cluster.yml stop yacron-b
#     on yacron-c yacron2 why send             # no majority: Leader jobs stop,
#                                              # the others continue
#     docker compose -f docker-compose-cluster.yml start yacron-a yacron-b
#
# Give one node an extra job. Its jobs then differ, and the two others continue without it:
#
#     on yacron-a sh -c 'echo "@daily true" >/etc/yacron2.d/extra.crontab'
#     on yacron-b yacron2 members              # yacron-b leads
#     on yacron-a rm /etc/yacron2.d/extra.crontab

x-node: &node
  build: {context: ., args: {PROGRAM: source}}
  environment: {YACRON2_HTTP_TOKEN_FILE: /tls/token}
  depends_on:
    certificates: {condition: service_completed_successfully}
  stop_grace_period: 60s

services:
  # The CA key stays in the volume. Do not do that in production.
  certificates:
    build: {context: ., args: {PROGRAM: source}}
    entrypoint: [sh, -ec]
    command:
      - |
        cd /tls
        test -e ca.pem || yacron2 tls ca create
        for node in yacron-a yacron-b yacron-c; do
          test -e $$node.pem || yacron2 tls cert create -name $$node
        done
        test -e token || (umask 077; od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >token)
        echo "token of the dashboards: $$(cat token)"
    healthcheck: {disable: true}
    volumes: ["tls:/tls"]

  yacron-a:
    <<: *node
    hostname: yacron-a
    ports: ["127.0.0.1:8080:8080"]
    volumes:
      - tls:/tls:ro
      - data-a:/var/lib/yacron2
      - ./example/cluster/jobs.yaml:/etc/yacron2.d/jobs.yaml:ro
      - ./example/cluster/yacron-a.yaml:/etc/yacron2.d/cluster.yaml:ro

  yacron-b:
    <<: *node
    hostname: yacron-b
    ports: ["127.0.0.1:8081:8080"]
    volumes:
      - tls:/tls:ro
      - data-b:/var/lib/yacron2
      - ./example/cluster/jobs.yaml:/etc/yacron2.d/jobs.yaml:ro
      - ./example/cluster/yacron-b.yaml:/etc/yacron2.d/cluster.yaml:ro

  yacron-c:
    <<: *node
    hostname: yacron-c
    ports: ["127.0.0.1:8082:8080"]
    volumes:
      - tls:/tls:ro
      - data-c:/var/lib/yacron2
      - ./example/cluster/jobs.yaml:/etc/yacron2.d/jobs.yaml:ro
      - ./example/cluster/yacron-c.yaml:/etc/yacron2.d/cluster.yaml:ro

volumes:
  tls:
  data-a:
  data-b:
  data-c:
