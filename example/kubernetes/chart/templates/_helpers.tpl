{{/* The name of all objects of a release, including its Lease. */}}
{{- define "yacron2.name" -}}
{{ .Release.Name }}{{ if not (contains "yacron2" .Release.Name) }}-yacron2{{ end }}
{{- end }}

{{- define "yacron2.labels" -}}
{app.kubernetes.io/name: yacron2, app.kubernetes.io/instance: {{ quote .Release.Name }}}
{{- end }}

{{- define "yacron2.metadata" -}}
metadata:
  name: {{ include "yacron2.name" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "yacron2.labels" . }}
{{- end }}

{{- define "yacron2.tokenSecret" -}}
{{ .Values.tokenSecret | default (include "yacron2.name" .) }}
{{- end }}

{{/* The settings into which .Values.config is merged. */}}
{{- define "yacron2.settings" -}}
history:
  keepStdout: true
shutdownTimeout: {{ max (int .Values.terminationGracePeriodSeconds) 1 }}s
web:
  listen: ["http://*:8080"]
  tokens: [{name: admin, scope: admin, fromFile: /secret/token}]
cluster:
  backend: kubernetes
  kubernetes:
    leaseName: {{ include "yacron2.name" . }}
{{- end }}
