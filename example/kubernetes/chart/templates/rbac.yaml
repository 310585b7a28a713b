apiVersion: v1
kind: ServiceAccount
{{ include "yacron2.metadata" . }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "yacron2.metadata" . }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "yacron2.name" . }}]
    verbs: [get, update, watch]
  # This verb cannot be restricted by name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "yacron2.metadata" . }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "yacron2.name" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "yacron2.name" . }}
    namespace: {{ quote .Release.Namespace }}
