{{- $config := mergeOverwrite (include "yacron2.settings" . | fromYaml) .Values.config }}
{{- if ne $config.cluster.kubernetes.leaseName (include "yacron2.name" .) }}
{{- fail "config.cluster.kubernetes.leaseName: the Lease is named after the release; remove this key" }}
{{- end }}
{{- if hasKey $config "jobs" }}
{{- fail "config.jobs: move the jobs to the value jobs" }}
{{- end }}
{{- if and .Values.jobsFile (hasKey $config "defaults") (not .Values.jobs) }}
{{- fail "config.defaults does not apply to jobsFile: move the defaults into that file" }}
{{- end }}
{{- /* Without lostAfter, a Leader job with "overlap: skip" would wait for a day if the node of its pod dies. */}}
{{- range $job := .Values.jobs }}
{{- $keys := merge (deepCopy $job) (deepCopy (default dict $config.defaults)) }}
{{- $overlap := coalesce $job.overlap $job.concurrencyPolicy $keys.overlap $keys.concurrencyPolicy }}
{{- if and (has (toString $overlap) (list "skip" "Forbid")) (eq (default "Leader" $keys.clusterPolicy) "Leader") (not (hasKey $keys "lostAfter")) }}
{{- $_ := set $job "lostAfter" "5m" }}
{{- end }}
{{- end }}
# The agents reload these files, so a change of the jobs restarts no pod.
apiVersion: v1
kind: ConfigMap
{{ include "yacron2.metadata" . }}
data:
  yacron2.yaml: |
    {{- set $config "jobs" .Values.jobs | toYaml | nindent 4 }}
  {{- with .Values.jobsFile }}
  jobs.yaml: {{ toJson . }}
  {{- end }}
