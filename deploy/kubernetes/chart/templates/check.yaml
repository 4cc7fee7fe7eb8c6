{{- if .Release.IsUpgrade }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-check
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
{{- include "hearsay.settings" . }}
---
# The new image reads the new settings and their Secrets before the upgrade changes anything.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-check
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # A missing image or Secret keeps the pod from starting. Helm's default timeout is 300 s.
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
{{- /* The proxy of a service mesh would never end. */}}
{{- $values := deepCopy .Values }}
{{- $_ := set $values "podLabels" (merge (dict "sidecar.istio.io/inject" "false") ($values.podLabels | default dict)) }}
{{- $_ = set $values "podAnnotations" (merge (dict "linkerd.io/inject" "disabled") ($values.podAnnotations | default dict)) }}
      labels:
        app.kubernetes.io/name: hearsay-check
        app.kubernetes.io/instance: {{ .Release.Name }}
{{- include "hearsay.podLabels" (dict "Values" $values) }}
{{- include "hearsay.annotations" (list $values false) }}
    spec:
      restartPolicy: Never
{{- include "hearsay.podSecurity" . }}
{{- include "hearsay.scheduling" . }}
      containers:
        - name: hearsayd
{{- include "hearsay.image" . }}
          command:
            - /bin/sh
            - -ec
            - |
{{- if include "hearsay.hasUsers" . }}
              printf 'user %s off\n' admin pubsub >/etc/hearsay-auth/auth.conf
{{- end }}
              exec hearsayd /etc/hearsay/hearsay.conf --check-config
{{- if .Values.authSecret }}
          env:
{{- include "hearsay.clientEnv" . }}
{{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
{{- include "hearsay.helperLimits" . }}
{{- include "hearsay.mounts" . }}
      volumes:
        - name: state
          emptyDir: {}
        - name: config
          configMap: {name: {{ .Release.Name }}-check}
{{- include "hearsay.secretVolumes" . }}
{{- end }}
