# Three agents that gossip, for jobs that must continue while the API server is down. Needs
# no account, but a Secret "yacron2-tls" with the nodes' certificates and the token of the API.
apiVersion: v1
kind: Service
metadata:
  name: yacron2
  labels: {app.kubernetes.io/name: yacron2}
spec:
  clusterIP: None
  # The agents must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: yacron2}
  ports:
    - {name: peer, port: 9443}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: yacron2
  labels: {app.kubernetes.io/name: yacron2}
spec:
  # Two of three are the majority that Leader jobs need.
  minAvailable: 2
  selector:
    matchLabels: {app.kubernetes.io/name: yacron2}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: yacron2
  labels: {app.kubernetes.io/name: yacron2}
spec:
  serviceName: yacron2
  replicas: 3
  # Start all pods at once: Leader jobs wait for a majority.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: yacron2}
  template:
    metadata:
      labels: {app.kubernetes.io/name: yacron2}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 660
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: yacron2}
      containers:
        - name: yacron2
          image: yacron2:latest
          imagePullPolicy: IfNotPresent
          # example/docker/node: writes the cluster section of this pod from the names below.
          command: [sh, /opt/yacron2/node]
          env:
            - {name: NODES, value: "yacron2-0 yacron2-1 yacron2-2"}
            - {name: DOMAIN, value: ".yacron2"}
            - {name: SHUTDOWN_TIMEOUT, value: 600s} # below terminationGracePeriodSeconds
            - {name: YACRON2_HTTP_TOKEN_FILE, value: /tls/token}
          ports:
            - {name: http, containerPort: 8080}
            - {name: peer, containerPort: 9443}
          readinessProbe:
            httpGet: {path: /ready, port: http}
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
            - {name: jobs, mountPath: /etc/yacron2.d, readOnly: true}
            - {name: node, mountPath: /opt/yacron2, readOnly: true}
            - {name: tls, mountPath: /tls, readOnly: true}
            - {name: data, mountPath: /var/lib/yacron2}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: jobs
          configMap: {name: yacron2-jobs}
        - name: node
          configMap: {name: yacron2-node}
        - name: tls
          secret: {secretName: yacron2-tls, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    # The states of jobs and the history outlive a pod.
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Mi}
