apiVersion: apps/v1
kind: Deployment
{{ include "yacron2.metadata" . }}
spec:
  replicas: {{ int .Values.replicas }}
  selector:
    matchLabels: {{ include "yacron2.labels" . }}
  template:
    metadata:
      labels: {{ include "yacron2.labels" . }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      serviceAccountName: {{ include "yacron2.name" . }}
      # The extra minute is for the default killTimeout, the records and the reports.
      terminationGracePeriodSeconds: {{ add (int .Values.terminationGracePeriodSeconds) 60 }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- /* An upgrade from 0.4 with --reuse-values lacks podSecurityContext. */}}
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
          args: [agent, -config-dir, /etc/yacron2.d]
          env:
            - {name: YACRON2_HTTP_TOKEN_FILE, value: /secret/token} # for commands in the pod
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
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
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: config, mountPath: /etc/yacron2.d, readOnly: true}
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: tmp, mountPath: /tmp}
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
