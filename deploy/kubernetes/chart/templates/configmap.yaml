{{- define "hearsay.settings" }}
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
{{- with include "hearsay.busAllow" . }}
    bus-allow {{ . }}
{{- end }}
    client-allow {{ include "hearsay.clientAllow" . }}
    cluster-preferred-endpoint-type hostname
    service-replace-on-reuse yes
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
{{- /* The final dot spares each look-up the pod's search domains. */}}
    join {{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ trimSuffix "." .Values.clusterDomain }}.:{{ .Values.port }}@{{ .Values.busPort }}
{{- end }}
{{- if and (.Values.fleet).name (.Values.fleet).restartGrace }}
    fleet-restart-on-terminate yes
    fleet-restart-grace {{ .Values.fleet.restartGrace }}
{{- end }}
{{- if (.Values.fleet).tolerateFailed }}
    fleet-tolerate-failed {{ .Values.fleet.tolerateFailed }}
{{- end }}
{{- if (.Values.fleet).keySecret }}
    cluster-key-file /etc/hearsay-keys/keys
    pidfile /var/lib/hearsay/pid
{{- end }}
{{- if (.Values.dns).port }}
{{- if and (.Values.everyNode).enabled (lt (int .Values.dns.port) 1024) }}
{{- fail "With everyNode, dns.port must be 1024 or more, because the members do not run as root. Forward the domain in CoreDNS instead; see docs/guides/kubernetes.md." }}
{{- end }}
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
{{- if or .Values.authSecret (include "hearsay.hasUsers" .) }}
    include /etc/hearsay-auth/auth.conf
{{- end }}
{{- if eq $anonymous "queries" }}
    user default on nopass ~* resetchannels +@all -@admin -@pubsub +role +hearsay|events
{{- else if eq $anonymous "no-admin" }}
    user default on nopass {{ include "hearsay.noAdminRules" . }}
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
{{- end }}
{{- include "hearsay.checkKeyChange" . -}}
{{- include "hearsay.checkAccess" . -}}
# Each version of the settings has its own name, so a pod keeps its settings until it is replaced.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "hearsay.configName" . }}
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ .Release.Name }}
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
data:
{{- include "hearsay.settings" . }}
{{- range $name, $data := include "hearsay.earlierSettings" . | fromJson }}
---
# The settings of an earlier revision, which pods may still use.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ $.Release.Name }}
data: {{ toJson $data }}
{{- end }}
