apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ .Release.Name }}
data:
  hearsay.conf: |
    port {{ .Values.port }}
    cluster-port {{ .Values.busPort }}
    bind * -::*
    tcp-backlog 4096
    dir /var/lib/hearsay
    cluster-node-timeout {{ int64 .Values.nodeTimeoutMs | default .Values.nodeTimeoutMs }}
{{- if or .Values.nodesMax (not (.Values.fleet).name) }}
    cluster-nodes-max {{ .Values.nodesMax | default 1000 }}
{{- end }}
    maxclients {{ int64 .Values.maxclients }}
    reactors {{ .Values.reactors }}
    bus-allow {{ .Values.busAllow }}
    cluster-preferred-endpoint-type hostname
    metrics-port {{ .Values.metricsPort }}
    metrics-bind {{ or .Values.metricsBind "0.0.0.0" }}
{{- if include "hearsay.guards" . }}
    guard {{ include "hearsay.guardMode" . }}
{{- end }}
{{- if .Values.guard.monitor }}
    monitor {{ include "hearsay.addresses" .Values.guard.monitor }}
    join {{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:{{ .Values.port }}@{{ .Values.busPort }}
{{- else if .Values.guard.join }}
    join {{ include "hearsay.addresses" .Values.guard.join }}
{{- end }}
{{- if (.Values.fleet).name }}
    fleet {{ .Values.fleet.name }}
    join {{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:{{ .Values.port }}@{{ .Values.busPort }}
{{- end }}
{{- if (.Values.fleet).tolerateFailed }}
    fleet-tolerate-failed {{ .Values.fleet.tolerateFailed }}
{{- end }}
{{- if (.Values.fleet).keySecret }}
    cluster-key-file /etc/hearsay-keys/keys
    pidfile /var/lib/hearsay/pid
{{- end }}
{{- if (.Values.dns).port }}
    dns-port {{ .Values.dns.port }}
    dns-bind {{ or .Values.metricsBind "0.0.0.0" }}
{{- end }}
{{- if (.Values.dns).domain }}
    dns-domain {{ .Values.dns.domain }}
{{- end }}
{{- if (.Values.consul).port }}
    consul-port {{ .Values.consul.port }}
    consul-bind {{ or .Values.metricsBind "0.0.0.0" }}
{{- else if or (.Values.consul).registerFrom (.Values.consul).tokenSecret }}
{{- fail "consul.registerFrom and consul.tokenSecret need consul.port." }}
{{- end }}
{{- if (.Values.consul).registerFrom }}
    consul-register yes
    consul-register-from {{ include "hearsay.addresses" .Values.consul.registerFrom }}
{{- end }}
{{- if (.Values.consul).tokenSecret }}
    consul-token-file /etc/hearsay-consul/token
{{- end }}
{{- $anonymous := include "hearsay.anonymous" . }}
{{- if or .Values.authSecret (include "hearsay.hasAdmin" .) }}
    include /etc/hearsay-auth/auth.conf
{{- end }}
{{- if eq $anonymous "no-admin" }}
    user default on nopass ~* &* +@all -@admin +role
{{- else if eq $anonymous "everything" }}
    # WARNING: every pod can send administrative commands. See anonymousAdmin in the chart's values.
{{- end }}
{{- if not (has $anonymous (list "secret" "nothing")) }}
    protected-mode no
{{- end }}
{{- if .Values.extraConfig }}
    include /etc/hearsay/extra.conf
  extra.conf: {{ quote .Values.extraConfig }}
{{- end }}
