{{- $node := .Values.everyNode | default dict }}
{{- if $node.enabled }}
{{- if not (and (.Values.fleet).name (.Values.fleet).keySecret) }}
{{- fail "everyNode needs fleet.name and fleet.keySecret, because no NetworkPolicy protects a host's ports." }}
{{- else if not $node.stateDirectory }}
{{- fail "everyNode.stateDirectory is empty. In place of --reuse-values, use --reset-then-reuse-values." }}
{{- end }}
{{- $class := $node.priorityClassName }}
{{- if and (not $class) (kindIs "invalid" $node.priority) }}
{{- $class = "system-node-critical" }}
---
# Some clusters admit this class outside kube-system only in a namespace with such a quota.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ .Release.Name }}-member
spec:
  hard: {pods: 1M}
  scopeSelector:
    matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: [system-node-critical]}
{{- else if and $node.priority (not $class) }}
{{- $class = include "hearsay.priorityClass" . }}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ include "hearsay.priorityClass" . }}
value: {{ int64 $node.priority }}
description: Lets a hearsay member find room on a full node.
{{- end }}
{{- range $zone := $node.zones | default (list "") }}
{{- with $ }}
---
# The pods have labels of their own, so that the Services list only the seeds.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}-member{{ if $zone }}-{{ toString $zone | lower | replace "_" "-" }}{{ end }}
  labels:
    app.kubernetes.io/name: hearsay-member
    app.kubernetes.io/instance: {{ .Release.Name }}
spec:
  # The next pod restarts when a restarted member has stayed in the fleet for this long.
  minReadySeconds: 15
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: {{ $node.maxUnavailable }}
  selector:
    matchLabels:
      app.kubernetes.io/name: hearsay-member
      app.kubernetes.io/instance: {{ .Release.Name }}
      hearsay-zone: {{ quote $zone }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hearsay-member
        app.kubernetes.io/instance: {{ .Release.Name }}
        hearsay-zone: {{ quote $zone }}
{{- include "hearsay.podLabels" . }}
{{- include "hearsay.annotations" (list .Values $node.scrape) }}
    spec:
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet # for the seeds' name
{{- include "hearsay.podSecurity" . }}
{{- if $class }}
      priorityClassName: {{ $class }}
{{- end }}
      affinity: {{ $node.affinity | default dict | toJson }}
      nodeSelector: {{ merge (ternary (dict "topology.kubernetes.io/zone" (toString $zone)) dict (not (empty $zone))) ($node.nodeSelector | default dict) | toJson }}
      tolerations: {{ $node.tolerations | default list | toJson }}
      initContainers:
        # The kubelet creates the host's directory for root, and does not apply fsGroup to it.
        - name: state
{{- include "hearsay.image" . }}
          command: [chown, "10001:10001", /var/lib/hearsay]
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 64Mi}
          securityContext:
            runAsUser: 0
            runAsNonRoot: false
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [CHOWN]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: state, mountPath: /var/lib/hearsay}
{{- if include "hearsay.hasUsers" . }}
{{- include "hearsay.usersContainer" . }}
{{- end }}
      containers:
        - name: hearsayd
{{- include "hearsay.image" . }}
          # The member listens on the node's cluster address, and not on a public address.
          args:
            - /etc/hearsay/hearsay.conf
            - --name
            - $(NODE_NAME)
            - --availability-zone
            - $(ZONE)
            - --cluster-announce-ip
            - $(HOST_IP)
            - --bind
            - $(HOST_IP) 127.0.0.1
            - --metrics-bind
            - $(HOST_IP)
            - --dns-bind
            - $(HOST_IP)
            - --consul-bind
            - $(HOST_IP)
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: HOST_IP
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            - name: ZONE
{{- if $zone }}
              value: {{ quote $zone }}
{{- else }}
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
{{- end }}
{{- include "hearsay.clientEnv" . }}
          # Fails until the member can answer, which stops a rolling update. No Service depends on it.
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 1
          # When the node shuts down, the checks get time to notice that the applications have ended.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "5"]
{{- include "hearsay.server" . }}
{{- include "hearsay.keysContainer" . }}
{{- include "hearsay.volumes" . }}
        - name: state
          hostPath:
            path: {{ $node.stateDirectory }}/{{ .Release.Namespace }}/{{ .Release.Name }}
            type: DirectoryOrCreate
{{- end }}
{{- end }}
{{- end }}
