{{- $config := mergeOverwrite (include "yacron2.settings" . | fromYaml) .Values.config }}
{{- if ne $config.cluster.kubernetes.leaseName (include "yacron2.name" .) }}
{{- fail "config.cluster.kubernetes.leaseName: the Lease is named after the release; remove this key" }}
{{- end }}
{{- if hasKey $config "jobs" }}
{{- fail "config.jobs: move the jobs to the value jobs" }}
{{- end }}
# The agents reload this file, so a change of the jobs restarts no pod.
apiVersion: v1
kind: ConfigMap
{{ include "yacron2.metadata" . }}
data:
  yacron2.yaml: |
    {{- set $config "jobs" .Values.jobs | toYaml | nindent 4 }}
