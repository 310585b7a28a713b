# The platform of a small company: five nodes that share the work of three teams. Its
# walk-through is example/acme-platform/README.md:
#
#     docker compose -f docker-compose-acme.yml up --build

x-node: &node
  build: {context: ., args: {PROGRAM: source}}
  entrypoint: [sh, /opt/node]
  environment:
    NODES: "berlin lisbon oslo prague vienna"
    DISTRIBUTION: spread
    YACRON2_HTTP_TOKEN_FILE: /tls/token
  depends_on:
    certificates: {condition: service_completed_successfully}
  stop_grace_period: 60s
  volumes:
    - tls:/tls:ro
    - ./example/docker/node:/opt/node:ro
    - ./example/acme-platform/jobs:/etc/yacron2.d:ro

services:
  certificates:
    build: {context: ., args: {PROGRAM: source}}
    entrypoint: [sh, -ec]
    command:
      - |
        cd /tls
        test -e ca.pem || yacron2 tls ca create -name "Acme cron"
        for node in berlin lisbon oslo prague vienna; do
          test -e $$node.pem || yacron2 tls cert create -name $$node
        done
        test -e token || (umask 077; od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >token)
        echo "token of the dashboards: $$(cat token)"
    healthcheck: {disable: true}
    volumes: ["tls:/tls"]

  berlin: {<<: *node, hostname: berlin, ports: ["127.0.0.1:8080:8080"]}
  lisbon: {<<: *node, hostname: lisbon, ports: ["127.0.0.1:8081:8080"]}
  oslo: {<<: *node, hostname: oslo, ports: ["127.0.0.1:8082:8080"]}
  prague: {<<: *node, hostname: prague, ports: ["127.0.0.1:8083:8080"]}
  vienna: {<<: *node, hostname: vienna, ports: ["127.0.0.1:8084:8080"]}

volumes:
  tls:
