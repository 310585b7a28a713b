# The jobs, as in a configuration file. They run in the agents' containers. For example:
#
#   - name: ping
#     schedule: "*/5 * * * *"
#     command: [curl, --fail, --silent, --show-error, "http://app/ping"]
jobs: []

# Other keys of the configuration, such as defaults or web.proxy. They are merged into the chart's web and cluster
# sections, where a list replaces that of the chart. Like the jobs, they are stored in a ConfigMap, so take secrets
# from files or variables.
config: {}

replicas: 3

image:
  repository: yacron2
  tag: "" # the chart's appVersion by default
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The name of a Secret whose key "token" has the token of the API. Without it, the chart creates one. Set it if you
# deploy the output of "helm template", which would have a new token each time.
tokenSecret: ""

# Time for running jobs to finish when a pod is deleted.
terminationGracePeriodSeconds: 600

# For the agent and its jobs together.
resources:
  requests: {cpu: 10m, memory: 64Mi}

# As in the specification of a pod.
env: []
volumes: []
volumeMounts: []
nodeSelector: {}
tolerations: []
podAnnotations: {}
