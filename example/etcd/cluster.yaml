# The same on both agents: their node names are their host names.
web:
  listen: ["http://0.0.0.0:8080"]
  authToken: {fromFile: /secret/token}

cluster:
  backend: etcd
  etcd:
    endpoints: ["http://etcd:2379"]
    electionName: yacron2/leader
    ttl: 15
