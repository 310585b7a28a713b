{{- $persistent := eq (include "yacron2.kind" .) "StatefulSet" -}}
apiVersion: apps/v1
kind: {{ include "yacron2.kind" . }}
{{ include "yacron2.metadata" . }}
spec:
  replicas: {{ int .Values.replicas }}
  minReadySeconds: {{ int .Values.minReadySeconds }}
  {{- if $persistent }}
  serviceName: {{ include "yacron2.name" . }}
  # A pod that is not ready must not keep the other pods from starting.
  podManagementPolicy: Parallel
  volumeClaimTemplates:
    - metadata:
        name: yacron2-data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size | default "2Gi" | quote }}
  {{- end }}
  selector:
    matchLabels: {{ include "yacron2.labels" . }}
  template:
    metadata:
      labels: {{ merge (include "yacron2.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      serviceAccountName: {{ include "yacron2.name" . }}
      # The extra minute is for the default killTimeout, the records and the reports.
      terminationGracePeriodSeconds: {{ add (int .Values.terminationGracePeriodSeconds) 60 }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- /* An upgrade with --reuse-values can lack podSecurityContext. */}}
      {{- $context := .Values.podSecurityContext | default (fromYaml "{runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534, seccompProfile: {type: RuntimeDefault}}") }}
      {{- if .Values.omitUserIDs }}
      {{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      securityContext: {{ toJson $context }}
      # Spread the replicas across machines.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ include "yacron2.labels" . }}
      containers:
        - name: yacron2
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- /* The dataDir is not in the ConfigMap, which pods without a volume still read during a switch. */}}
          args: [agent, -config-dir, /etc/yacron2.d{{ if $persistent }}, -data-dir, /var/lib/yacron2{{ end }}]
          {{- with .Values.envFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          env:
            - {name: YACRON2_HTTP_TOKEN_FILE, value: /secret/token} # for commands in the pod
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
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
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: config, mountPath: /etc/yacron2.d, readOnly: true}
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if $persistent }}
            - {name: yacron2-data, mountPath: /var/lib/yacron2}
            {{- end }}
            {{- range .Values.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "yacron2.name" . }}
        - name: secret
          secret:
            secretName: {{ include "yacron2.tokenSecret" . | quote }}
            defaultMode: 0440
        - name: tmp
          emptyDir: {}
        {{- range .Values.volumes }}
        - {{ toJson . }}
        {{- end }}
