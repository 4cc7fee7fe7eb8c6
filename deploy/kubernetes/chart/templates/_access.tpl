{{/* Who may use a release. No omitted value opens a release, or closes an installed release. */}}

{{/* Non-empty if the configuration in the argument sets the login of the default user. */}}
{{- define "hearsay.setsLogin" -}}
{{- if regexMatch "(?im)^\\s*(requirepass|user\\s+default)\\s" . -}}yes{{- end -}}
{{- end -}}

{{/*
What a client without a password may do:
  secret      what authSecret says
  extra       what extraConfig says
  everything  every command
  nothing     no command, except on loopback. Guards cannot restrict their default user
  no-admin    every command that is not administrative
  queries     the same, without publishing, subscribing and asks
*/}}
{{- define "hearsay.anonymous" -}}
{{- if .Values.authSecret -}}secret
{{- else if include "hearsay.setsLogin" (.Values.extraConfig | default "") -}}extra
{{- else if eq (toString .Values.anonymousAdmin) "true" -}}everything
{{- else if not (include "hearsay.guards" .) -}}
{{- ternary "no-admin" "queries" (eq (toString .Values.anonymousPubSub) "true") -}}
{{- else if .Values.guard.agents -}}
{{- fail "guard.agents needs authSecret, because agents log in with the guards' password." -}}
{{- else -}}nothing
{{- end -}}
{{- end -}}

{{/*
Non-empty if the nodes have the users admin and pubsub, with generated passwords. An open release
has those users too, so that its clients can switch to a password before the release is closed.
*/}}
{{- define "hearsay.hasUsers" -}}
{{- if and (has (include "hearsay.anonymous" .) (list "queries" "no-admin" "everything")) (not (include "hearsay.guards" .)) -}}yes{{- end -}}
{{- end -}}

{{/* The rules of the user pubsub. */}}
{{- define "hearsay.noAdminRules" -}}
~* &* +@all -@admin +role
{{- end -}}

{{/* The value of the directive client-allow. */}}
{{- define "hearsay.clientAllow" -}}
{{- $networks := include "hearsay.addresses" (.Values.clientAllow | default "private") -}}
{{- if eq $networks "auto" -}}
{{- fail "clientAllow is \"auto\". Use private, any or a list of networks." -}}
{{- end -}}
{{- ternary "auto" $networks (eq $networks "any") -}}
{{- end -}}

{{/* The networks in busAllow, or nothing if the choice is left to hearsayd. */}}
{{- define "hearsay.busAllow" -}}
{{- $networks := include "hearsay.addresses" (.Values.busAllow | default "auto") -}}
{{- if ne (lower $networks) "auto" }}{{ $networks }}{{ end -}}
{{- end -}}

{{/*
Stops while a value is missing. One message names all such values, so that one further attempt
suffices. Each row has a reason, the setting that keeps the access, and the safer setting.
*/}}
{{- define "hearsay.checkAccess" -}}
{{- $extra := .Values.extraConfig | default "" | toString -}}
{{- $anonymous := include "hearsay.anonymous" . -}}
{{- $installed := include "hearsay.installedSettings" . -}}
{{- $wasOpen := and (contains "protected-mode no" $installed) (not (include "hearsay.setsLogin" $installed)) -}}
{{- $hadPubSub := or $wasOpen (contains (print "user default on nopass " (include "hearsay.noAdminRules" .)) $installed) -}}
{{- $admin := include "hearsay.text" .Values.anonymousAdmin -}}
{{- $pubSub := include "hearsay.text" .Values.anonymousPubSub -}}
{{- $rows := list -}}

{{- if not (has $pubSub (list "" "true" "false")) -}}
{{- fail (printf "anonymousPubSub is %q. Use true or false." $pubSub) -}}
{{- end -}}

{{- if not (has $admin (list "" "true" "false")) -}}
{{- $rows = append $rows (list (printf "anonymousAdmin is %q. Use true or false." $admin) (print "anonymousAdmin=" $wasOpen) "anonymousAdmin=false") -}}
{{- else if and $wasOpen (not $admin) (has $anonymous (list "queries" "no-admin" "nothing")) -}}
{{- $rows = append $rows (list "The installed release takes administrative commands without a password. By default, they need one." "anonymousAdmin=true" "anonymousAdmin=false") -}}
{{- end -}}

{{- if and $hadPubSub (not $pubSub) (eq $anonymous "queries") -}}
{{- $rows = append $rows (list (printf "The installed release lets clients publish, subscribe and ask without a password. By default, they need the Secret %s-pubsub, which an upgrade with either setting creates." .Release.Name) "anonymousPubSub=true" "anonymousPubSub=false") -}}
{{- end -}}

{{- if and $installed (not .Values.clientAllow) (not (regexMatch "(?im)^\\s*client-allow\\s" $extra)) -}}
{{- $line := regexFindAll "(?im)^\\s*client-allow\\s.*" $installed -1 | last | default "client-allow auto" -}}
{{- $served := $line | lower | replace "client-allow" "" | replace "auto" "any" | trim -}}
{{- if ne $served "private" -}}
{{- $rows = append $rows (list (printf "The installed release serves clients of these networks: %s. By default, the client, DNS, Consul and metrics ports serve only private networks." $served) (printf (ternary "clientAllow='%s'" "clientAllow=%s" (contains " " $served)) $served) "clientAllow=private") -}}
{{- end -}}
{{- end -}}

{{- $canUseKey := or (.Values.fleet).name .Values.guard.monitor (regexMatch "(?im)^\\s*(monitor|agent-for|cluster-name)\\s" $extra) -}}
{{- if and $canUseKey (not (.Values.fleet).keySecret) (not (include "hearsay.busAllow" .)) (not (regexMatch "(?im)^\\s*(bus-allow|cluster-key-file|tls-cluster)\\s" $extra)) -}}
{{- $rows = append $rows (list (print (ternary "This release" "A fleet" (empty (.Values.fleet).name)) " without fleet.keySecret needs busAllow, because any host that reaches its bus port can join. Name the networks that you trust, or create a key; see docs/guides/kubernetes.md.") "busAllow=private" "busAllow=POD_NETWORK") -}}
{{- end -}}

{{- if $rows -}}
{{- $reasons := "" -}}
{{- $open := "" -}}
{{- $safer := "" -}}
{{- range $rows -}}
{{- $reasons = print $reasons "\n- " (index . 0) -}}
{{- $open = print $open " --set " (index . 1) -}}
{{- $safer = print $safer " --set " (index . 2) -}}
{{- end -}}
{{- fail (printf "Nothing was changed, because these values need a choice:%s\nTo cut nobody off, add:%s\nTo restrict access, add:%s" $reasons $open $safer) -}}
{{- end -}}
{{- end -}}
