{{/*
A warning that names the values that the chart ignores, or nothing. The schema does not refuse such
values, because installed releases may have them. A template can read neither values.yaml nor the
schema, so the names are repeated here.
*/}}
{{- define "hearsay.unknownValues" -}}
{{- $plain := list
    "replicas" "imagePullSecrets" "nodeSelector" "tolerations" "podLabels" "podAnnotations"
    "port" "busPort" "metricsPort" "metricsBind" "clusterDomain" "nodeTimeoutMs" "nodesMax"
    "maxclients" "reactors" "busAllow" "clientAllow" "extraConfig" "requireZoneSpread" "authSecret"
    "anonymousPubSub" "anonymousAdmin" "seccompProfile" "handOverSeconds" "global" "enabled" -}}
{{- $groups := dict
    "image" (list "repository" "tag" "pullPolicy")
    "service" (list "clusterIP")
    "fleet" (list "name" "keySecret" "confirmKeySecret" "tolerateFailed" "restartGrace")
    "everyNode" (list "enabled" "maxUnavailable" "zones" "nodeSelector" "affinity" "tolerations"
        "priorityClassName" "priority" "scrape" "stateDirectory")
    "dns" (list "port" "domain")
    "consul" (list "port" "registerFrom" "tokenSecret")
    "guard" (list "mode" "monitor" "join" "zoneFrom" "agents")
    "resources" (list "cpu" "memory" "memoryLimit")
    "storage" (list "persistent" "size" "class") -}}
{{- $unknown := list -}}
{{- range $name, $value := .Values -}}
{{- if hasKey $groups $name -}}
{{- range $key, $_ := $value -}}
{{- if not (has $key (get $groups $name)) -}}
{{- $unknown = append $unknown (print $name "." $key) -}}
{{- end -}}
{{- end -}}
{{- else if not (has $name $plain) -}}
{{- $unknown = append $unknown $name -}}
{{- end -}}
{{- end -}}
{{- with $unknown -}}
WARNING: the chart ignores these unknown values: {{ join ", " . }}. See `helm show values`.
{{- end -}}
{{- end -}}
