{{/*
What an upgrade must know about the installed release. Without access to the cluster, as in
`helm template`, lookup finds nothing, and the release counts as new.
*/}}

{{/* The installed pods' volumes by name, as JSON. The pods may have outlived their StatefulSet. */}}
{{- define "hearsay.installedVolumes" -}}
{{- $volumes := dict -}}
{{- if .Release.IsUpgrade -}}
{{- $pod := ((lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name).spec).template -}}
{{- $pod = $pod | default (lookup "v1" "Pod" .Release.Namespace (print .Release.Name "-0")) -}}
{{- range ($pod.spec).volumes -}}
{{- $_ := set $volumes .name . -}}
{{- end -}}
{{- end -}}
{{- toJson $volumes -}}
{{- end -}}

{{/* The installed pods' configuration, in the order in which hearsayd reads it. */}}
{{- define "hearsay.installedSettings" -}}
{{- with (include "hearsay.installedVolumes" . | fromJson).config -}}
{{- with (lookup "v1" "ConfigMap" $.Release.Namespace .configMap.name).data -}}
{{- print (get . "hearsay.conf") "\n" (get . "extra.conf") -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
The data of earlier ConfigMaps by name, as JSON. Kubernetes keeps each revision that has a pod, and
ten more. Helm deletes a ConfigMap in the first upgrade after its last revision has gone.
*/}}
{{- define "hearsay.earlierSettings" -}}
{{- $found := dict -}}
{{- if .Release.IsUpgrade -}}
{{- range (lookup "apps/v1" "ControllerRevision" .Release.Namespace "").items -}}
{{- $labels := .metadata.labels | default dict -}}
{{- if and (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (has (get $labels "app.kubernetes.io/name") (list "hearsay" "hearsay-member")) -}}
{{- range .data.spec.template.spec.volumes -}}
{{- if eq .name "config" -}}
{{- with lookup "v1" "ConfigMap" $.Release.Namespace .configMap.name -}}
{{- $_ := set $found .metadata.name .data -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- omit $found (include "hearsay.configName" .) | toJson -}}
{{- end -}}

{{/* The confirmation names its Secret, so that --reuse-values cannot confirm a later change. */}}
{{- define "hearsay.checkKeyChange" -}}
{{- with include "hearsay.installedVolumes" . | fromJson -}}
{{- $old := ((.keys).secret).secretName | default "none" -}}
{{- $new := ($.Values.fleet).keySecret | default "none" | toString -}}
{{- if and (ne $old $new) (ne $new (toString ($.Values.fleet).confirmKeySecret)) -}}
{{- fail (printf "fleet.keySecret changes from %s to %s. Pods without a common key cannot talk to each other, so the cluster is split, and may be down, until all pods have restarted. To accept that, add --set fleet.confirmKeySecret=%s. To rotate a key without an outage, change the content of its Secret instead; see docs/guides/kubernetes.md." $old $new $new) -}}
{{- end -}}
{{- end -}}
{{- end -}}
