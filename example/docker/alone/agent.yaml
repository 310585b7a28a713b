# One agent in a container, with its dashboard on http://127.0.0.1:8080:
#
#     make image
#     export YACRON2_HTTP_TOKEN=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
#     echo "token of the dashboard: $YACRON2_HTTP_TOKEN"
#     docker run --name yacron2 -e YACRON2_HTTP_TOKEN -p 127.0.0.1:8080:8080 -v yacron2:/var/lib/yacron2 \
#         -v ./example/docker/alone:/etc/yacron2.d:ro --stop-timeout 120 yacron2
#
# Mount the directory, because a container does not see a mounted file that an editor has replaced.
#
# Things to try, from another terminal:
#
#     docker exec yacron2 yacron2 jobs
#     docker exec yacron2 yacron2 logs -f greet
#     docker stop yacron2    # waits for running jobs

# A permanent port for the dashboard, which the image's health check also uses.
web:
  listen: ["http://0.0.0.0:8080"]
  authToken: {fromEnvVar: YACRON2_HTTP_TOKEN}

dataDir: /var/lib/yacron2

# A stopping agent waits this long for running jobs. The container's stop timeout is a minute
# longer, so that the agent can cancel, record and report the remaining runs.
shutdownTimeout: 60s

jobs:
  greet:
    schedule: "*/10 * * * * * *"
    timezone: Asia/Tokyo
    command: echo "run $YACRON2_RUN_ID begins at $(TZ=Asia/Tokyo date +%T%z)"

  # The agent is PID 1 in the container, and reaps the orphan that this job leaves.
  leave:
    schedule: "*/15 * * * * * *"
    command: setsid sleep 1 >/dev/null 2>&1 & echo "left $!"
