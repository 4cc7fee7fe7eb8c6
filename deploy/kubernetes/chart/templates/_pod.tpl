{{/* The parts of a pod that the StatefulSet and the DaemonSet share. */}}

{{- define "hearsay.image" }}
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{- define "hearsay.annotations" }}
      annotations:
        # A change of the configuration changes this value, which restarts the pods.
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
{{- end }}

{{- define "hearsay.scrape" }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "{{ .Values.metricsPort }}"
{{- end }}

{{- define "hearsay.podSecurity" }}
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
              value: redis://{{ if include "hearsay.hasAdmin" . }}admin:@{{ end }}127.0.0.1:{{ .Values.port }}
{{- if include "hearsay.hasAdmin" . }}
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
{{- if or .Values.authSecret (include "hearsay.hasAdmin" .) }}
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

{{- define "hearsay.adminContainer" }}
        # Defines the user admin by the hash of its password.
        - name: admin
{{- include "hearsay.image" . }}
          command:
            - /bin/sh
            - -ec
            - |
              hash=`printf %s "${PASSWORD:?}" | sha256sum | cut -c -64`
              echo "user admin on #$hash ~* &* +@all" >/etc/hearsay-auth/auth.conf
          env:
            - name: PASSWORD
              valueFrom: {secretKeyRef: {name: {{ .Release.Name }}-admin, key: token}}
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
          configMap: {name: {{ .Release.Name }}}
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
{{- else if include "hearsay.hasAdmin" . }}
        - name: auth
          emptyDir: {medium: Memory}
{{- end }}
{{- end }}
