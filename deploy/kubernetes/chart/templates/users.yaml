{{- if include "hearsay.hasUsers" . }}
{{- range $user := list "admin" "pubsub" }}
---
# This account has no role, and no pod runs as it. Its token is the password of the user {{ $user }}.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $.Release.Name }}-{{ $user }}
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ $.Release.Name }}
automountServiceAccountToken: false
---
# Kubernetes generates the key `token`. The password is therefore in no manifest, and stays the same
# when the manifests are rendered or applied again.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: {{ $.Release.Name }}-{{ $user }}
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ $.Release.Name }}
  annotations:
    kubernetes.io/service-account.name: {{ $.Release.Name }}-{{ $user }}
{{- end }}
{{- end }}
