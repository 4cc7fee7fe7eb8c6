apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ .Release.Name }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # Pods start together, because the nodes must find each other after an outage.
  podManagementPolicy: Parallel
  # Time for a restarted node to reconnect before the next pod restarts.
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: hearsay
      app.kubernetes.io/instance: {{ .Release.Name }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hearsay
        app.kubernetes.io/instance: {{ .Release.Name }}
      annotations:
        # A change of the configuration changes this value, which restarts the pods.
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "{{ .Values.metricsPort }}"
    spec:
      automountServiceAccountToken: false
{{- if (.Values.fleet).keySecret }}
      shareProcessNamespace: true # for the container `keys`
{{- end }}
      # Covers the preStop hook and the shutdown.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
{{- if .Values.seccompProfile }}
          type: Localhost
          localhostProfile: {{ .Values.seccompProfile }}
{{- else }}
          type: RuntimeDefault
{{- end }}
      # Spread the pods over zones, and then over hosts.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ if .Values.requireZoneSpread }}DoNotSchedule{{ else }}ScheduleAnyway{{ end }}
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: hearsay
              app.kubernetes.io/instance: {{ .Release.Name }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: hearsay
                    app.kubernetes.io/instance: {{ .Release.Name }}
      containers:
        - name: hearsayd
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # A restarted pod has a new address and the same name. The node announces both.
          args:
            - /etc/hearsay/hearsay.conf
            - --cluster-announce-ip
            - $(POD_IP)
            - --cluster-announce-hostname
            - $(POD_NAME).{{ .Release.Name }}-nodes.$(POD_NAMESPACE).svc.{{ .Values.clusterDomain }}
{{- if include "hearsay.guards" . }}
            - --guard-zone
            - $(ZONE)
{{- end }}
          env:
{{- if include "hearsay.guards" . }}
            - name: ZONE
{{- if eq .Values.guard.zoneFrom "zone" }}
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
{{- else if eq .Values.guard.zoneFrom "host" }}
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
{{- else }}
{{- fail (printf "guard.zoneFrom is %q. Use zone or host." (toString .Values.guard.zoneFrom)) }}
{{- end }}
{{- end }}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: HEARSAY_PORT
              value: "{{ .Values.port }}"
{{- if .Values.authSecret }}
            - name: REDISCLI_AUTH
              valueFrom: {secretKeyRef: {name: {{ .Values.authSecret }}, key: password}}
{{- end }}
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
          # The state of this process, not of the cluster (/readyz). Host drains and upgrades
          # must be able to continue while the cluster is down.
          readinessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 3
{{- if not (or .Values.guard.monitor (.Values.fleet).name) }}
          lifecycle:
            preStop:
              exec:
                command: [/usr/share/hearsay/hand-over, "{{ .Values.handOverSeconds }}"]
{{- end }}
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
{{- if .Values.authSecret }}
            - name: auth
              mountPath: /etc/hearsay-auth
{{- end }}
{{- if not (or .Values.guard.monitor (.Values.fleet).name) }}
        # Sends CLUSTER MEET for each pod address that the node does not know. This forms the
        # cluster, and repairs the cluster when all pods get new addresses at once.
        - name: peers
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/share/hearsay/meet-peers]
          args: ["{{ .Release.Name }}-nodes", "{{ .Values.busPort }}"]
          env:
            - name: HEARSAY_PORT
              value: "{{ .Values.port }}"
{{- if .Values.authSecret }}
            - name: REDISCLI_AUTH
              valueFrom: {secretKeyRef: {name: {{ .Values.authSecret }}, key: password}}
{{- end }}
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
{{- end }}
{{- if (.Values.fleet).keySecret }}
        # Makes hearsayd reload its keys when the Secret changes.
        - name: keys
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/share/hearsay/reload-keys, /etc/hearsay-keys/keys, /var/lib/hearsay/pid]
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: state, mountPath: /var/lib/hearsay, readOnly: true}
            - {name: keys, mountPath: /etc/hearsay-keys}
{{- end }}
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
{{- end }}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
{{- if .Values.storage.class }}
        storageClassName: {{ .Values.storage.class }}
{{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
