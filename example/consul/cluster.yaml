# The same on both agents: their node names are their host names.
web:
  listen: ["http://0.0.0.0:8080"]
  authToken: {fromFile: /secret/token}

cluster:
  backend: consul
  consul:
    address: http://consul:8500
    key: yacron2/leader
    sessionTTL: 15
    lockDelay: 1
