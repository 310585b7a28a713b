# The text of a YAML file with jobs and their defaults: --set-file jobsFile=jobs.yaml. The agents get it unchanged.
# The jobs run in the agents' containers.
jobsFile: ""

# Further jobs, as values. Helm converts unquoted texts here and in config: 0640 becomes 416, 1.10 becomes 1.1, and
# NO becomes false. So quote such arguments and variables. For example:
#
#   - name: ping
#     schedule: "*/5 * * * *"
#     command: [curl, --fail, --silent, --show-error, --location, --max-redirs, "0", "http://app/ping"]
jobs: []

# Other keys of the configuration, such as defaults or web.proxy. They are merged into the chart's web and cluster
# sections, where a list replaces that of the chart. Like the jobs, they are stored in a ConfigMap, so take secrets
# from files or variables.
config: {}

replicas: 3

# How long a new pod must be ready before a rollout continues. Without persistence, a pod uses this time to copy
# the history from the older pods.
minReadySeconds: 0

# Runs a StatefulSet with a volume for each pod instead of a Deployment, so that history and output survive
# deployments. Kubernetes does not allow an upgrade to change size or storageClass.
persistence:
  enabled: false
  size: 2Gi
  storageClass: "" # the cluster's default

serviceAccount:
  annotations: {}

image:
  repository: yacron2
  tag: "" # the chart's appVersion by default
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The name of a Secret whose key "token" has the token of the API. Without it, the chart creates one. Set it if you
# deploy the output of "helm template", which would have a new token each time.
tokenSecret: ""

# Time for running jobs to finish when a pod is deleted; config.shutdownTimeout can shorten it. The pod gets
# 60 seconds more, in which the agent cancels and records the remaining runs.
terminationGracePeriodSeconds: 600

# Removes runAsUser, runAsGroup and fsGroup from podSecurityContext. Set it on OpenShift, which assigns these IDs.
# Unlike null values, it also works if this chart is a subchart.
omitUserIDs: false

# The agent works under any ID.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65534
  runAsGroup: 65534
  fsGroup: 65534
  seccompProfile: {type: RuntimeDefault}

# For the agent and its jobs together.
resources:
  requests: {cpu: 10m, memory: 64Mi}

# As in the specification of a pod.
env: []
envFrom: []
volumes: []
volumeMounts: []
nodeSelector: {}
tolerations: []
podAnnotations: {}
podLabels: {}
