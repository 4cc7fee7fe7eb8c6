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

{{/* A PriorityClass belongs to no namespace. */}}
{{- define "hearsay.priorityClass" -}}
{{ .Release.Namespace }}-{{ .Release.Name }}-member
{{- end -}}

{{/*
Non-empty if the StatefulSet's pods get no volume claims. An installed StatefulSet cannot change its
claims. Without access to the cluster, lookup finds nothing, and the pods get claims.
*/}}
{{- define "hearsay.lacksClaims" -}}
{{- $chosen := ternary "auto" (toString .Values.storage.persistent) (kindIs "invalid" .Values.storage.persistent) -}}
{{- if not (has $chosen (list "auto" "true" "false")) -}}
{{- fail (printf "storage.persistent is %q. Use auto, true or false." $chosen) -}}
{{- else if eq $chosen "false" -}}
{{- if (.Values.fleet).name -}}yes
{{- else -}}{{- fail "storage.persistent false needs fleet.name, because other nodes must keep their IDs." -}}
{{- end -}}
{{- else if and (eq $chosen "auto") (.Values.everyNode).enabled (not .Values.storage.class) -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name -}}
{{- if $installed -}}
{{- if not $installed.spec.volumeClaimTemplates -}}yes{{- end -}}
{{- else -}}
{{- include "hearsay.lacksDefaultClass (without the right to list StorageClasses, set storage.persistent)" . -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* A template cannot catch a refused lookup, but Helm's error shows this name. */}}
{{- define "hearsay.lacksDefaultClass (without the right to list StorageClasses, set storage.persistent)" -}}
{{- $classes := lookup "storage.k8s.io/v1" "StorageClass" "" "" -}}
{{- if and $classes (not (contains "is-default-class\":\"true\"" (toJson $classes))) -}}yes{{- end -}}
{{- end -}}

{{- define "hearsay.configName" -}}
{{ .Release.Name }}-{{ include "hearsay.settings" . | sha256sum | trunc 10 }}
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

{{/* A value as text. toString would write a large number of a values file as 2.0270102e+07. */}}
{{- define "hearsay.text" -}}
{{- if kindIs "float64" . }}{{ toJson . }}{{ else if not (kindIs "invalid" .) }}{{ . }}{{ end -}}
{{- end -}}
