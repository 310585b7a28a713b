# The settings of the pods of deployment.yaml, which mounts the token. The account, the
# namespace and the API server's address are those of the pod.
web:
  listen: ["http://*:8080"]
  tokens: [{name: ops, scope: admin, fromFile: /secret/token}]

# The pods have no volume. The states of the jobs are in the Lease.
dataDir: ""

# Runs are cancelled and recorded before terminationGracePeriodSeconds ends.
shutdownTimeout: 600s

cluster:
  backend: kubernetes
  kubernetes:
    leaseName: yacron2-leader
