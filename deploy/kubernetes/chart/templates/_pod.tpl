{{/* The parts of a pod that the StatefulSet and the DaemonSet share. */}}

{{- define "hearsay.image" }}
          image: "{{ .Values.image.repository }}:{{ include "hearsay.text" (.Values.image.tag | default .Chart.AppVersion) }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{/* Continues a pod's labels. The labels of the selectors cannot be replaced. */}}
{{- define "hearsay.podLabels" }}
{{- range $key, $value := omit (.Values.podLabels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" "hearsay-zone" }}
        {{ quote $key }}: {{ include "hearsay.text" $value | quote }}
{{- end }}
{{- end }}

{{/* The arguments are the values, and whether Prometheus should scrape the pod. */}}
{{- define "hearsay.annotations" }}
{{- $values := first . }}
{{- $all := dict "kubectl.kubernetes.io/default-container" "hearsayd" }}
{{- if last . }}
{{- $_ := merge $all (dict "prometheus.io/scrape" "true" "prometheus.io/port" (toString $values.metricsPort)) }}
{{- end }}
{{- range $key, $value := $values.podAnnotations }}
{{- $_ := set $all $key (include "hearsay.text" $value) }}
{{- end }}
      annotations:
{{- toYaml $all | nindent 8 }}
{{- end }}

{{- define "hearsay.scheduling" }}
{{- with .Values.nodeSelector }}
      nodeSelector:
{{- range $key, $value := . }}
        {{ quote $key }}: {{ include "hearsay.text" $value | quote }}
{{- end }}
{{- end }}
{{- with .Values.tolerations }}
      tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "hearsay.podSecurity" }}
{{- with .Values.imagePullSecrets }}
      imagePullSecrets:
{{- range . }}
        - name: {{ if kindIs "map" . }}{{ quote .name }}{{ else }}{{ quote . }}{{ end }}
{{- end }}
{{- end }}
      automountServiceAccountToken: false
{{- if (.Values.fleet).keySecret }}
      shareProcessNamespace: true # for the container `keys`
{{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
{{- if and (.Values.dns).port (lt (int .Values.dns.port) 1024) }}
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "{{ .Values.dns.port }}"}]
{{- end }}
        seccompProfile:
{{- if .Values.seccompProfile }}
          type: Localhost
          localhostProfile: {{ .Values.seccompProfile }}
{{- else }}
          type: RuntimeDefault
{{- end }}
{{- end }}

{{/* How hearsayctl and the helper scripts reach the pod's node, and log in. */}}
{{- define "hearsay.clientEnv" }}
            - name: HEARSAY_PORT
              value: "{{ .Values.port }}"
            - name: HEARSAY_ADDR
              value: redis://{{ if include "hearsay.hasUsers" . }}admin:@{{ end }}127.0.0.1:{{ .Values.port }}
{{- if include "hearsay.hasUsers" . }}
            - name: HEARSAY_CLI
              value: redis-cli --user admin
            - name: REDISCLI_AUTH
              valueFrom: {secretKeyRef: {name: {{ .Release.Name }}-admin, key: token}}
{{- else if .Values.authSecret }}
            - name: REDISCLI_AUTH
              valueFrom: {secretKeyRef: {name: {{ .Values.authSecret }}, key: password}}
{{- end }}
{{- end }}

{{/* The part of the container hearsayd that does not depend on the kind of its pod. */}}
{{- define "hearsay.server" }}
          ports:
            - name: client
              containerPort: {{ .Values.port }}
            - name: bus
              containerPort: {{ .Values.busPort }}
            - name: metrics
              containerPort: {{ .Values.metricsPort }}
{{- if (.Values.dns).port }}
            - {name: dns, containerPort: {{ .Values.dns.port }}, protocol: UDP}
            - {name: dns-tcp, containerPort: {{ .Values.dns.port }}}
{{- end }}
{{- if (.Values.consul).port }}
            - {name: consul, containerPort: {{ .Values.consul.port }}}
{{- end }}
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          resources:
            requests:
              cpu: {{ .Values.resources.cpu }}
              memory: {{ .Values.resources.memory }}
            limits:
              memory: {{ .Values.resources.memoryLimit }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
{{- include "hearsay.mounts" . }}
{{- end }}

{{- define "hearsay.mounts" }}
          volumeMounts:
            - name: state
              mountPath: /var/lib/hearsay
            - name: config
              mountPath: /etc/hearsay
{{- if (.Values.fleet).keySecret }}
            - name: keys
              mountPath: /etc/hearsay-keys
{{- end }}
{{- if (.Values.consul).tokenSecret }}
            - name: consul
              mountPath: /etc/hearsay-consul
{{- end }}
{{- if or .Values.authSecret (include "hearsay.hasUsers" .) }}
            - name: auth
              mountPath: /etc/hearsay-auth
{{- end }}
{{- end }}

{{- define "hearsay.helperLimits" }}
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "hearsay.usersContainer" }}
        # Defines the users by the hashes of their passwords.
        - name: users
{{- include "hearsay.image" . }}
          command:
            - /bin/sh
            - -ec
            - |
              admin=`printf %s "${ADMIN:?}" | sha256sum | cut -c -64`
              pubsub=`printf %s "${PUBSUB:?}" | sha256sum | cut -c -64`
              echo "user admin on #$admin ~* &* +@all" >/etc/hearsay-auth/auth.conf
              echo "user pubsub on #$pubsub {{ include "hearsay.noAdminRules" . }}" >>/etc/hearsay-auth/auth.conf
          env:
            - name: ADMIN
              valueFrom: {secretKeyRef: {name: {{ .Release.Name }}-admin, key: token}}
            - name: PUBSUB
              valueFrom: {secretKeyRef: {name: {{ .Release.Name }}-pubsub, key: token}}
{{- include "hearsay.helperLimits" . }}
          volumeMounts:
            - {name: auth, mountPath: /etc/hearsay-auth}
{{- end }}

{{- define "hearsay.keysContainer" }}
{{- if (.Values.fleet).keySecret }}
        # Makes hearsayd reload its keys when the Secret changes.
        - name: keys
{{- include "hearsay.image" . }}
          command: [/usr/share/hearsay/reload-keys, /etc/hearsay-keys/keys, /var/lib/hearsay/pid]
{{- include "hearsay.helperLimits" . }}
          volumeMounts:
            - {name: state, mountPath: /var/lib/hearsay, readOnly: true}
            - {name: keys, mountPath: /etc/hearsay-keys}
{{- end }}
{{- end }}

{{- define "hearsay.volumes" }}
      volumes:
        - name: config
          configMap: {name: {{ include "hearsay.configName" . }}}
{{- include "hearsay.secretVolumes" . }}
{{- end }}

{{- define "hearsay.secretVolumes" }}
{{- if (.Values.fleet).keySecret }}
        - name: keys
          secret: {secretName: {{ .Values.fleet.keySecret }}, defaultMode: 0440}
{{- end }}
{{- if (.Values.consul).tokenSecret }}
        - name: consul
          secret: {secretName: {{ .Values.consul.tokenSecret }}, defaultMode: 0440}
{{- end }}
{{- if .Values.authSecret }}
        - name: auth
          secret: {secretName: {{ .Values.authSecret }}}
{{- else if include "hearsay.hasUsers" . }}
        - name: auth
          emptyDir: {medium: Memory}
{{- end }}
{{- end }}
