# Ten nodes with CPU-intensive jobs. Each job has its own owner:
#
#     docker compose -f docker-compose-cluster-large.yml up --build
#     docker stats                              # all nodes are busy
#
# The same with one leader for all jobs, for comparison:
#
#     DISTRIBUTION=single-leader docker compose -f docker-compose-cluster-large.yml up -d
#     docker stats                              # only one node is busy
#
# The nodes' dashboards are on http://localhost:8080 to 8089. The service `certificates` prints
# the token that they ask for. Things to try:
#
#     docker compose -f docker-compose-cluster-large.yml exec node-3 yacron2 fleet
#     docker compose -f docker-compose-cluster-large.yml stop node-0 node-1 node-2 node-3
#
# Six of ten are a majority, so four nodes may be down. The nodes warn that an even size
# tolerates no more failures than nine.
#
# example/docker/node writes each node's cluster section from NODES and DISTRIBUTION.

x-node: &node
  build: {context: ., args: {PROGRAM: source}}
  entrypoint: [sh, /opt/node]
  environment:
    NODES: "node-0 node-1 node-2 node-3 node-4 node-5 node-6 node-7 node-8 node-9"
    DISTRIBUTION: ${DISTRIBUTION:-spread}
    COUNT: ${COUNT:-3000000} # how far each busy job counts
    YACRON2_HTTP_TOKEN_FILE: /tls/token
  depends_on:
    certificates: {condition: service_completed_successfully}
  stop_grace_period: 60s
  volumes:
    - tls:/tls:ro
    - ./example/docker/node:/opt/node:ro
    - ./example/docker/heavy.yaml:/etc/yacron2.d/jobs.yaml:ro

services:
  certificates:
    build: {context: ., args: {PROGRAM: source}}
    entrypoint: [sh, -ec]
    command:
      - |
        cd /tls
        test -e ca.pem || yacron2 tls ca create
        for node in node-0 node-1 node-2 node-3 node-4 node-5 node-6 node-7 node-8 node-9; do
          test -e $$node.pem || yacron2 tls cert create -name $$node
        done
        test -e token || (umask 077; od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >token)
        echo "token of the dashboards: $$(cat token)"
    healthcheck: {disable: true}
    volumes: ["tls:/tls"]

  node-0:
    <<: *node
    hostname: node-0
    ports: ["127.0.0.1:8080:8080"]

  node-1:
    <<: *node
    hostname: node-1
    ports: ["127.0.0.1:8081:8080"]

  node-2:
    <<: *node
    hostname: node-2
    ports: ["127.0.0.1:8082:8080"]

  node-3:
    <<: *node
    hostname: node-3
    ports: ["127.0.0.1:8083:8080"]

  node-4:
    <<: *node
    hostname: node-4
    ports: ["127.0.0.1:8084:8080"]

  node-5:
    <<: *node
    hostname: node-5
    ports: ["127.0.0.1:8085:8080"]

  node-6:
    <<: *node
    hostname: node-6
    ports: ["127.0.0.1:8086:8080"]

  node-7:
    <<: *node
    hostname: node-7
    ports: ["127.0.0.1:8087:8080"]

  node-8:
    <<: *node
    hostname: node-8
    ports: ["127.0.0.1:8088:8080"]

  node-9:
    <<: *node
    hostname: node-9
    ports: ["127.0.0.1:8089:8080"]

volumes:
  tls:
