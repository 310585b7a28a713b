# Two agents that share a lock in Consul:
#
#     docker compose -f example/consul/docker-compose.yml up --build
#
# The agents' dashboards are on http://localhost:8080 and 8081. The service `token` prints the
# token that they ask for. Exactly one of the agents leads:
#
#     alias on='docker compose -f example/consul/docker-compose.yml exec'
#     on consul consul kv get yacron2/leader
#     on yacron2-b yacron2 leader
#
# If you stop the leader, the other agent takes over. If you kill it, that happens when its
# Consul session expires, which can take twice the sessionTTL.

x-agent: &agent
  build: {context: ../.., args: {PROGRAM: source}}
  environment: {YACRON2_HTTP_TOKEN_FILE: /secret/token}
  depends_on:
    consul: {condition: service_started}
    token: {condition: service_completed_successfully}
  stop_grace_period: 60s
  volumes:
    - secret:/secret:ro
    - ./jobs.yaml:/etc/yacron2.d/jobs.yaml:ro
    - ./cluster.yaml:/etc/yacron2.d/cluster.yaml:ro

services:
  # A single server without persistence, not for production.
  consul:
    image: hashicorp/consul:1.21
    hostname: consul
    command: [agent, -dev, -client=0.0.0.0]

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
