{{/* The name of all objects of a release, including its Lease. */}}
{{- define "yacron2.name" -}}
{{ .Release.Name }}{{ if not (contains "yacron2" .Release.Name) }}-yacron2{{ end }}
{{- end }}

{{/* An upgrade with --reuse-values lacks the values that the release's chart did not have, such as persistence. */}}
{{- define "yacron2.kind" -}}
{{ (.Values.persistence).enabled | default false | ternary "StatefulSet" "Deployment" }}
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

{{/*
The settings into which .Values.config is merged. An upgrade must not begin to show output to tokens, so it keeps
the release's keepStdout. Only releases from before that key was on by default can lack it.
*/}}
{{- define "yacron2.settings" -}}
{{- $existing := lookup "v1" "ConfigMap" .Release.Namespace (include "yacron2.name" .) }}
{{- $before := dig "data" "yacron2.yaml" "" $existing | fromYaml }}
history:
  keepStdout: {{ or (not $existing) (dig "history" "keepStdout" false $before) }}
dataDir: "" # A pod with a volume overrides this with -data-dir.
shutdownTimeout: {{ max (int .Values.terminationGracePeriodSeconds) 1 }}s
web:
  listen: ["http://*:8080"]
  tokens: [{name: admin, scope: admin, fromFile: /secret/token}]
cluster:
  backend: kubernetes
  kubernetes:
    leaseName: {{ include "yacron2.name" . }}
{{- end }}
