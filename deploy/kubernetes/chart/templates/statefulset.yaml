{{- $hasSlots := not (or (include "hearsay.guards" .) (.Values.fleet).name) }}
{{- $setsZone := regexMatch "(?im)^\\s*availability-zone\\s" (.Values.extraConfig | default "") }}
{{- $takesZone := or (.Values.everyNode).enabled (and $hasSlots (not $setsZone)) }}
{{- $needsZone := and (.Values.everyNode).enabled (.Values.everyNode).zones }}
{{- with include "hearsay.unknownValues" . }}
# {{ . }}
{{- end }}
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
{{- include "hearsay.podLabels" . }}
{{- include "hearsay.annotations" (list .Values true) }}
    spec:
{{- include "hearsay.podSecurity" . }}
{{- include "hearsay.scheduling" . }}
      # Covers the preStop hook and the shutdown.
      terminationGracePeriodSeconds: 60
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
{{- if include "hearsay.hasUsers" . }}
      initContainers:
{{- include "hearsay.usersContainer" . }}
{{- end }}
      containers:
        - name: hearsayd
{{- include "hearsay.image" . }}
{{- if $needsZone }}
          # All other members have a zone. Without a zone label, a seed's node stands for its zone.
          command: [/bin/sh, -c, 'exec hearsayd "$@" --availability-zone "${ZONE:-$NODE_NAME}"', sh]
{{- end }}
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
{{- else if and $takesZone (not $needsZone) }}
            - --availability-zone
            - $(ZONE)
{{- end }}
{{- if $hasSlots }}
            # `hearsayctl create` and `status` learn from this tag which pods share a node.
            - --cluster-announce-tag
            - kubernetes.io/hostname=$(NODE_NAME)
{{- end }}
          env:
{{- if or $hasSlots $needsZone }}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
{{- end }}
{{- if or (include "hearsay.guards" .) $takesZone }}
            - name: ZONE
{{- if or $hasSlots (eq .Values.guard.zoneFrom "zone") }}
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
{{- include "hearsay.clientEnv" . }}
{{- if (.Values.fleet).name }}
          # A seed that cannot answer gets no queries, and stops a rolling update.
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
{{- else }}
          # The state of this process, not of the cluster (/readyz). Host drains and upgrades
          # must be able to continue while the cluster is down.
          readinessProbe:
            httpGet: {path: /healthz, port: metrics}
{{- end }}
            periodSeconds: 5
            timeoutSeconds: 3
{{- if (.Values.fleet).name }}
          # A seed answers until the Service has stopped sending queries to it.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "5"]
{{- else if not .Values.guard.monitor }}
          # The node answers until the Service has stopped sending clients to it.
          lifecycle:
            preStop:
              exec:
                command: [/bin/sh, -c, "sleep 5; /usr/share/hearsay/hand-over {{ .Values.handOverSeconds }}"]
{{- end }}
{{- include "hearsay.server" . }}
{{- if not (or .Values.guard.monitor (.Values.fleet).name) }}
        # Sends CLUSTER MEET for each pod address that the node does not know. This forms the
        # cluster, and repairs the cluster when all pods get new addresses at once.
        - name: peers
{{- include "hearsay.image" . }}
          command: [/usr/share/hearsay/meet-peers]
          args: ["{{ .Release.Name }}-nodes", "{{ .Values.busPort }}"]
          # A node that is alone knows no slots, and must get no clients from the Service. A new
          # node has the delay to meet its peers. The operator creates the file before a leave.
          readinessProbe:
            exec: {command: [test, "!", -e, /dev/shm/leaving]}
            initialDelaySeconds: 10
            periodSeconds: 5
            timeoutSeconds: 5
          env:
{{- include "hearsay.clientEnv" . }}
{{- include "hearsay.helperLimits" . }}
{{- end }}
{{- include "hearsay.keysContainer" . }}
{{- include "hearsay.volumes" . }}
{{- if include "hearsay.lacksClaims" . }}
        - name: state
          emptyDir: {}
{{- else }}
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
{{- end }}
