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

{{/* Leaves time for the default killTimeout, the records and the reports before the pod is killed. */}}
{{- define "yacron2.shutdownTimeout" -}}
{{- $grace := int .Values.terminationGracePeriodSeconds -}}
{{ max (sub $grace 60) (div $grace 2) 1 }}s
{{- end }}

{{/* The settings into which .Values.config is merged. */}}
{{- define "yacron2.settings" -}}
history:
  keepStdout: true
shutdownTimeout: {{ include "yacron2.shutdownTimeout" . }}
web:
  listen: ["http://*:8080"]
  tokens: [{name: admin, scope: admin, fromFile: /secret/token}]
cluster:
  backend: kubernetes
  kubernetes:
    leaseName: {{ include "yacron2.name" . }}
{{- end }}
