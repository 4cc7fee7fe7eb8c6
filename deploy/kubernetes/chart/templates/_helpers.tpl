{{/* Non-empty when the pods are guards, in monitor mode or as cluster members. */}}
{{- define "hearsay.guards" -}}
{{- if and .Values.guard.monitor .Values.guard.join -}}
{{- fail "guard.monitor and guard.join are both set. Keep guard.monitor: the chart introduces the guards to each other." -}}
{{- end -}}
{{- if or .Values.guard.monitor .Values.guard.join -}}yes{{- end -}}
{{- end -}}

{{/* The value of the guard directive. YAML reads an unquoted yes or no as a boolean. */}}
{{- define "hearsay.guardMode" -}}
{{- $modes := dict "true" "yes" "yes" "yes" "observe" "observe" "false" "no" "no" "no" -}}
{{- $mode := toString .Values.guard.mode -}}
{{- required (printf "guard.mode is %q. Use observe, yes or no." $mode) (get $modes $mode) -}}
{{- end -}}

{{/* Addresses separated by spaces, from a string or from a list. */}}
{{- define "hearsay.addresses" -}}
{{- if kindIs "slice" . }}{{ join " " . }}{{ else }}{{ . }}{{ end -}}
{{- end -}}

{{/* The ports of the DNS server and of the Consul API, for a Service. */}}
{{- define "hearsay.discoveryPorts" -}}
{{- if (.Values.dns).port }}
    - {name: dns, port: {{ .Values.dns.port }}, protocol: UDP}
    - {name: dns-tcp, port: {{ .Values.dns.port }}}
{{- end }}
{{- if (.Values.consul).port }}
    - {name: consul, port: {{ .Values.consul.port }}}
{{- end }}
{{- end -}}
