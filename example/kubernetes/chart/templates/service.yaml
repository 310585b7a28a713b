apiVersion: v1
kind: Service
{{ include "yacron2.metadata" . }}
spec:
  selector: {{ include "yacron2.labels" . }}
  # A dashboard shows the view of one agent.
  sessionAffinity: ClientIP
  ports:
    - {name: http, port: 8080, targetPort: http}
