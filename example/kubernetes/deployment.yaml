# Three agents that share a Lease. Any number of replicas will do. Needs a Secret "yacron2-api"
# with the token of the API.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: yacron2
  labels: {app.kubernetes.io/name: yacron2}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: yacron2
  labels: {app.kubernetes.io/name: yacron2}
rules:
  # The Lease itself: its name is cluster.kubernetes.leaseName.
  - apiGroups: ["coordination.k8s.io"]
    resources: ["leases"]
    resourceNames: ["yacron2-leader"]
    # With "watch" too, the others notice at once that a leader stops, not within 2 s.
    verbs: ["get", "update"]
  # To create the Lease. This verb cannot be restricted by name.
  - apiGroups: ["coordination.k8s.io"]
    resources: ["leases"]
    verbs: ["create"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: yacron2
  labels: {app.kubernetes.io/name: yacron2}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: yacron2
subjects:
  - kind: ServiceAccount
    name: yacron2
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: yacron2
  labels: {app.kubernetes.io/name: yacron2}
spec:
  replicas: 3
  selector:
    matchLabels: {app.kubernetes.io/name: yacron2}
  template:
    metadata:
      labels: {app.kubernetes.io/name: yacron2}
    spec:
      serviceAccountName: yacron2
      # Time for running jobs to finish.
      terminationGracePeriodSeconds: 660
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      # Spread the replicas across machines.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: yacron2}
      containers:
        - name: yacron2
          image: yacron2:latest
          imagePullPolicy: IfNotPresent
          args: [agent, -config-dir, /etc/yacron2.d]
          env: # for commands in the pod
            - {name: YACRON2_HTTP_TOKEN_FILE, value: /secret/token}
          ports:
            - {name: http, containerPort: 8080}
          # Fails until the pod has written to the Lease once, which stops a broken rollout.
          readinessProbe:
            httpGet: {path: "/ready?store=true", port: http}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /health, port: http}
            periodSeconds: 10
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
          volumeMounts:
            - {name: config, mountPath: /etc/yacron2.d, readOnly: true}
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: yacron2}
        - name: secret
          secret: {secretName: yacron2-api, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
