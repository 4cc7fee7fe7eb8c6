# A host drain evicts one pod at a time, and waits until that pod is ready again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: hearsay
      app.kubernetes.io/instance: {{ .Release.Name }}
---
{{- if .Values.guard.join }}
# The guarded servers connect to a member guard's bus port. busAllow limits their networks.
{{- else if and (.Values.fleet).name (.Values.fleet).keySecret }}
# Any pod or host may reach the bus port, because the key admits the fleet's members.
{{- else if (.Values.fleet).name }}
# Without a key, other pods of this namespace need the label hearsay-fleet to reach the bus port.
{{- else }}
# Only this release's pods may reach the bus port. Every pod may reach the other ports.
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ .Release.Name }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hearsay
      app.kubernetes.io/instance: {{ .Release.Name }}
  policyTypes: [Ingress]
  ingress:
{{- if or .Values.guard.join (and (.Values.fleet).name (.Values.fleet).keySecret) }}
    - ports:
        - port: {{ .Values.busPort }}
{{- else }}
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hearsay
              app.kubernetes.io/instance: {{ .Release.Name }}
{{- if (.Values.fleet).name }}
        - podSelector:
            matchLabels:
              hearsay-fleet: {{ quote .Values.fleet.name }}
{{- end }}
{{- if .Values.guard.agents }}
        - podSelector:
            matchLabels:
              hearsay-agent: "true"
{{- end }}
      ports:
        - port: {{ .Values.busPort }}
{{- end }}
    - ports:
        - port: {{ .Values.port }}
        - port: {{ .Values.metricsPort }}
{{- if (.Values.dns).port }}
        - {port: {{ .Values.dns.port }}, protocol: UDP}
        - port: {{ .Values.dns.port }}
{{- end }}
{{- if (.Values.consul).port }}
        - port: {{ .Values.consul.port }}
{{- end }}
