# Two agents that share a lease in etcd:
#
#     docker compose -f example/etcd/docker-compose.yml up --build
#
# The agents' dashboards are on http://localhost:8080 and 8081. The service `token` prints the
# token that they ask for. Exactly one of the agents leads:
#
#     alias on='docker compose -f example/etcd/docker-compose.yml exec'
#     on etcd etcdctl get yacron2/leader
#     on yacron2-b yacron2 leader
#
# The other agent takes over at once if you stop the leader, and after the ttl if you kill it:
#
#     docker compose -f example/etcd/docker-compose.yml stop yacron2-a
#     docker compose -f example/etcd/docker-compose.yml kill yacron2-b
#
# Without the store, `send` does not run, and the two other jobs continue:
#
#     docker compose -f example/etcd/docker-compose.yml stop etcd

x-agent: &agent
  build: {context: ../.., args: {PROGRAM: source}}
  environment: {YACRON2_HTTP_TOKEN_FILE: /secret/token}
  depends_on:
    etcd: {condition: service_started}
    token: {condition: service_completed_successfully}
  stop_grace_period: 60s
  volumes:
    - secret:/secret:ro
    - ./jobs.yaml:/etc/yacron2.d/jobs.yaml:ro
    - ./cluster.yaml:/etc/yacron2.d/cluster.yaml:ro

services:
  etcd:
    image: quay.io/coreos/etcd:v3.6.5
    hostname: etcd
    command:
      - etcd
      - --name=etcd
      - --data-dir=/var/lib/etcd
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://etcd:2379
      # Without this etcd keeps every old version of every key until its disk quota is used up.
      - --auto-compaction-mode=periodic
      - --auto-compaction-retention=1h
    volumes: ["etcd:/var/lib/etcd"]

  token:
    build: {context: ../.., args: {PROGRAM: source}}
    entrypoint: [sh, -ec]
    command:
      - |
        cd /secret
        test -e token || (umask 077; od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >token)
        echo "token of the dashboards: $$(cat token)"
    healthcheck: {disable: true}
    volumes: ["secret:/secret"]

  yacron2-a: {<<: *agent, hostname: yacron2-a, ports: ["127.0.0.1:8080:8080"]}
  yacron2-b: {<<: *agent, hostname: yacron2-b, ports: ["127.0.0.1:8081:8080"]}

volumes:
  secret:
  etcd:
