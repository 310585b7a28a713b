{{- if not .Values.tokenSecret }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace (include "yacron2.name" .) }}
# An upgrade keeps the token.
apiVersion: v1
kind: Secret
{{ include "yacron2.metadata" . }}
data:
  token: {{ dig "data" "token" (randAlphaNum 32 | b64enc) $existing | quote }}
{{- end }}
