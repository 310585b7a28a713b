# Settings of this machine's agent. Add jobs here or in other files in this directory.
# Most people want these defaults. They apply to the jobs of the file that has them:
#
#     defaults:
#       overlap: skip             # no new run while one is in progress
#       timeout: 1h               # end a run that hangs
#       timezone: Europe/Berlin   # otherwise schedules are in UTC
#     jobs:
#       backup:
#         schedule: "15 3 * * *"
#         command: /usr/local/bin/backup
#
# "yacron2 validate -config-dir /etc/yacron2.d" checks all of them.

# History, pauses and the states of jobs are stored here and survive restarts.
dataDir: /var/lib/yacron2

# The API for commands such as "yacron2 jobs". Only root and its group can open the socket.
# "yacron2 dashboard" opens the dashboard through it. For a permanent address, create a token and add a port:
#
#     (umask 077; od -An -N16 -tx1 /dev/urandom | tr -d ' ' >/etc/yacron2.token)
#
#     web:
#       listen: [unix:///run/yacron2/api.sock, "http://127.0.0.1:8080"]
#       authToken: {fromFile: /etc/yacron2.token}
web:
  listen: [unix:///run/yacron2/api.sock]
