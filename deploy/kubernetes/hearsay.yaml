# Generated from deploy/kubernetes/chart by tools/dev deploy chart; do not edit.
#   kubectl apply -f deploy/kubernetes/hearsay.yaml
---
# Source: hearsay/templates/policies.yaml
# Only this release's pods may reach the bus port. Every pod may reach the other ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hearsay
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hearsay
      app.kubernetes.io/instance: hearsay
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hearsay
              app.kubernetes.io/instance: hearsay
      ports:
        - port: 16379
    - ports:
        - port: 6379
        - port: 9121
---
# Source: hearsay/templates/policies.yaml
# A host drain evicts one pod at a time, and waits until that pod is ready again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hearsay
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: hearsay
      app.kubernetes.io/instance: hearsay
---
# Source: hearsay/templates/users.yaml
# This account has no role, and no pod runs as it. Its token is the password of the user admin.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hearsay-admin
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
automountServiceAccountToken: false
---
# Source: hearsay/templates/users.yaml
# This account has no role, and no pod runs as it. Its token is the password of the user pubsub.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hearsay-pubsub
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
automountServiceAccountToken: false
---
# Source: hearsay/templates/users.yaml
# Kubernetes generates the key `token`. The password is therefore in no manifest, and stays the same
# when the manifests are rendered or applied again.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: hearsay-admin
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
  annotations:
    kubernetes.io/service-account.name: hearsay-admin
---
# Source: hearsay/templates/users.yaml
# Kubernetes generates the key `token`. The password is therefore in no manifest, and stays the same
# when the manifests are rendered or applied again.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: hearsay-pubsub
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
  annotations:
    kubernetes.io/service-account.name: hearsay-pubsub
---
# Source: hearsay/templates/configmap.yaml
# Each version of the settings has its own name, so a pod keeps its settings until it is replaced.
apiVersion: v1
kind: ConfigMap
metadata:
  name: hearsay-6ce05b4101
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
data:
  hearsay.conf: |
    port 6379
    cluster-port 16379
    bind * -::*
    tcp-backlog 4096
    dir /var/lib/hearsay
    cluster-node-timeout 15000
    cluster-nodes-max 1000
    maxclients 1000
    reactors 1
    client-allow private
    cluster-preferred-endpoint-type hostname
    service-replace-on-reuse yes
    metrics-port 9121
    metrics-bind 0.0.0.0
    include /etc/hearsay-auth/auth.conf
    user default on nopass ~* resetchannels +@all -@admin -@pubsub +role +hearsay|events
    protected-mode no
---
# Source: hearsay/templates/services.yaml
# Gives each pod a DNS name as soon as the pod runs, so that the nodes can find each other.
apiVersion: v1
kind: Service
metadata:
  name: hearsay-nodes
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
  ports:
    - name: client
      port: 6379
    - name: bus
      port: 16379
    - name: metrics
      port: 9121
---
# Source: hearsay/templates/services.yaml
# Any node that is ready, for clients that ask for the topology.
apiVersion: v1
kind: Service
metadata:
  name: hearsay
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
spec:
  selector:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
  ports:
    - name: client
      port: 6379
      targetPort: client
---
# Source: hearsay/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hearsay
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: hearsay
spec:
  serviceName: hearsay-nodes
  replicas: 6
  # Pods start together, because the nodes must find each other after an outage.
  podManagementPolicy: Parallel
  # Time for a restarted node to reconnect before the next pod restarts.
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: hearsay
      app.kubernetes.io/instance: hearsay
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hearsay
        app.kubernetes.io/instance: hearsay
      annotations:
        kubectl.kubernetes.io/default-container: hearsayd
        prometheus.io/port: "9121"
        prometheus.io/scrape: "true"
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      # Covers the preStop hook and the shutdown.
      terminationGracePeriodSeconds: 60
      # Spread the pods over zones, and then over hosts.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: hearsay
              app.kubernetes.io/instance: hearsay
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: hearsay
                    app.kubernetes.io/instance: hearsay
      initContainers:
        # Defines the users by the hashes of their passwords.
        - name: users
          image: "hearsay:2.0.0"
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -ec
            - |
              admin=`printf %s "${ADMIN:?}" | sha256sum | cut -c -64`
              pubsub=`printf %s "${PUBSUB:?}" | sha256sum | cut -c -64`
              echo "user admin on #$admin ~* &* +@all" >/etc/hearsay-auth/auth.conf
              echo "user pubsub on #$pubsub ~* &* +@all -@admin +role" >>/etc/hearsay-auth/auth.conf
          env:
            - name: ADMIN
              valueFrom: {secretKeyRef: {name: hearsay-admin, key: token}}
            - name: PUBSUB
              valueFrom: {secretKeyRef: {name: hearsay-pubsub, key: token}}
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: auth, mountPath: /etc/hearsay-auth}
      containers:
        - name: hearsayd
          image: "hearsay:2.0.0"
          imagePullPolicy: IfNotPresent
          # A restarted pod has a new address and the same name. The node announces both.
          args:
            - /etc/hearsay/hearsay.conf
            - --cluster-announce-ip
            - $(POD_IP)
            - --cluster-announce-hostname
            - $(POD_NAME).hearsay-nodes.$(POD_NAMESPACE).svc.cluster.local
            - --availability-zone
            - $(ZONE)
            # `hearsayctl create` and `status` learn from this tag which pods share a node.
            - --cluster-announce-tag
            - kubernetes.io/hostname=$(NODE_NAME)
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: HEARSAY_PORT
              value: "6379"
            - name: HEARSAY_ADDR
              value: redis://admin:@127.0.0.1:6379
            - name: HEARSAY_CLI
              value: redis-cli --user admin
            - name: REDISCLI_AUTH
              valueFrom: {secretKeyRef: {name: hearsay-admin, key: token}}
          # The state of this process, not of the cluster (/readyz). Host drains and upgrades
          # must be able to continue while the cluster is down.
          readinessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 3
          # The node answers until the Service has stopped sending clients to it.
          lifecycle:
            preStop:
              exec:
                command: [/bin/sh, -c, "sleep 5; /usr/share/hearsay/hand-over 30"]
          ports:
            - name: client
              containerPort: 6379
            - name: bus
              containerPort: 16379
            - name: metrics
              containerPort: 9121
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
              cpu: 200m
              memory: 96Mi
            limits:
              memory: 1536Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - name: state
              mountPath: /var/lib/hearsay
            - name: config
              mountPath: /etc/hearsay
            - name: auth
              mountPath: /etc/hearsay-auth
        # Sends CLUSTER MEET for each pod address that the node does not know. This forms the
        # cluster, and repairs the cluster when all pods get new addresses at once.
        - name: peers
          image: "hearsay:2.0.0"
          imagePullPolicy: IfNotPresent
          command: [/usr/share/hearsay/meet-peers]
          args: ["hearsay-nodes", "16379"]
          # A node that is alone knows no slots, and must get no clients from the Service. A new
          # node has the delay to meet its peers. The operator creates the file before a leave.
          readinessProbe:
            exec: {command: [test, "!", -e, /dev/shm/leaving]}
            initialDelaySeconds: 10
            periodSeconds: 5
            timeoutSeconds: 5
          env:
            - name: HEARSAY_PORT
              value: "6379"
            - name: HEARSAY_ADDR
              value: redis://admin:@127.0.0.1:6379
            - name: HEARSAY_CLI
              value: redis-cli --user admin
            - name: REDISCLI_AUTH
              valueFrom: {secretKeyRef: {name: hearsay-admin, key: token}}
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
      volumes:
        - name: config
          configMap: {name: hearsay-6ce05b4101}
        - name: auth
          emptyDir: {medium: Memory}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 64Mi}
