# Adds a host agent to each pod of an existing Redis or Valkey StatefulSet. Needs Kubernetes 1.29
# or later. See docs/guides/host-agents.md.
#
#   kubectl patch statefulset redis-cluster --patch-file deploy/kubernetes/agent-sidecar.yaml
#
# Adapt the image, the server's port, the name of its data volume, the guards' service and the Secrets.
# If the guards have no key, replace --cluster-key-file with --bus-allow, and remove the key's volume.
spec:
  template:
    metadata:
      labels:
        hearsay-agent: "true" # the guards' NetworkPolicy admits pods with this label
    spec:
      shareProcessNamespace: true # the agent reads the state of the server's process
      initContainers:
        - name: hearsay-agent
          restartPolicy: Always # a sidecar, which stops after the server
          image: hearsay:2.0.0
          args:
            - --include
            - /etc/hearsay-auth/auth.conf
            - --port
            - "7379"
            - --bind
            - "* -::*"
            - --dir
            - /var/lib/hearsay
            - --reactors
            - "1"
            - --join
            - guard-nodes.default.svc.cluster.local:6379
            - --cluster-key-file
            - /etc/hearsay-keys/keys
            - --agent-for
            - "6379"
            - --agent-fence
            - nftables
          securityContext:
            # Kubernetes gives added capabilities to root only. The fence is in the pod's own
            # network namespace.
            runAsUser: 0
            runAsNonRoot: false
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              # Server images change the owner of every file on their volume.
              add: [NET_ADMIN, DAC_OVERRIDE]
          # No probes: a restarted agent can cause a failover. Equal requests and limits keep a
          # Guaranteed pod in its class. The CPU limit is over ten times the agent's usual load.
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {cpu: 100m, memory: 64Mi}
          volumeMounts:
            # The server's own volume. A replaced master that returns with its data stays closed
            # only if the agent's state returns too. The official Redis 8 image takes ownership of
            # a new volume only if every name in it ends in .rdb. If your agents already use the
            # folder hearsay-agent, keep that name.
            - {name: data, mountPath: /var/lib/hearsay, subPath: hearsay-agent.rdb}
            - {name: hearsay-auth, mountPath: /etc/hearsay-auth, readOnly: true}
            - {name: hearsay-keys, mountPath: /etc/hearsay-keys, readOnly: true}
      volumes:
        - name: hearsay-auth
          secret: {secretName: guard-auth}
        - name: hearsay-keys
          secret: {secretName: guard-key, defaultMode: 0440}
