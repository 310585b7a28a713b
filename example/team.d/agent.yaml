# The agent settings of this machine.
web:
  listen: ["unix:///run/yacron2/api.sock"]  # only root can open it
logging:
  file: /var/log/yacron2.log
  rotation: {maxSizeMB: 50, maxFiles: 4}
