# Number of nodes. Three masters with one replica each is the smallest cluster that survives the
# loss of a node. You assign the slots once: see docs/guides/slots.md#kubernetes.
# With everyNode, these pods are the seeds.
replicas: 6

image:
  repository: hearsay
  # Empty: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
# The Secrets for a private registry, such as [{name: registry}].
imagePullSecrets: []

# Where the StatefulSet's pods run. everyNode has its own settings.
nodeSelector: {}
tolerations: []
# For all pods.
podLabels: {}
podAnnotations: {}

service:
  # A free address of the cluster's range for Services, which then survives a reinstallation. An
  # installed Service cannot change its address. Empty: Kubernetes chooses the address.
  clusterIP: ""

port: 6379
busPort: 16379
metricsPort: 9121
# Use "::" if pods have only IPv6 addresses. The Kubernetes probes connect to the metrics port.
# The DNS server and the Consul API listen on the same address.
metricsBind: 0.0.0.0
clusterDomain: cluster.local

# How long a pod may be unreachable before it is failed over. A pod whose process has exited is
# failed over after one second (cluster-restart-timeout).
nodeTimeoutMs: 15000
# Tables are sized for this many nodes. Set it above the largest expected cluster, including a
# monitored cluster. Empty: 16,384 in a fleet, and otherwise 1,000.
nodesMax: ""
maxclients: 1000
# Network threads. The state-owner thread comes in addition.
reactors: 1
# The networks of all other nodes, as a list or separated by spaces: CIDR ranges or `private`. A node
# has no bus link to or from another address, even with a key. "auto" accepts any address with a
# key, and otherwise private networks. Without a key, a fleet, guards with guard.monitor and nodes
# with a cluster-name must name their networks.
busAllow: auto
# The networks that the client, DNS, Consul and metrics ports serve, besides loopback: CIDR ranges,
# `private` or `any`. `private` covers neither public IPv6 addresses nor 240.0.0.0/4, which some
# clusters give pods. Include the pods' network, because the nodes are each other's clients.
# Empty: private, but `helm upgrade` stops if the installed release serves other networks.
clientAllow: ""
# Additional lines for hearsay.conf. A line replaces the chart's line of that directive, also `join`.
extraConfig: ""

# true: a pod stays pending rather than unbalance the zones. Every host then needs the label
# topology.kubernetes.io/zone. false: spreading over zones is a preference.
requireZoneSpread: false

# A fleet instead of a cluster with slots: see values-fleet.yaml.
fleet:
  name: ""
  # Name of a Secret whose key `keys` is the cluster-key-file, also for guards and slots. Without a key,
  # a fleet needs busAllow, and the NetworkPolicy admits only pods with the label hearsay-fleet: NAME.
  keySecret: ""
  # Adding, removing or replacing keySecret splits a running release until all pods have restarted.
  # Such an upgrade needs the new name here too, or "none".
  confirmKeySecret: ""
  # Up to this many failed members, or this share of them, are not a problem. Empty: none.
  tolerateFailed: ""
  # How long the fleet keeps the instances of a stopped pod. A pod that is not back by then has left.
  # A replacement may have to pull its image first. Empty: a stopped pod leaves at once.
  restartGrace: 30s

# One more fleet member on every Kubernetes node, in the host's network: see values-every-node.yaml.
# Pods reach that member at their status.hostIP. The namespace must allow hostNetwork and hostPath.
everyNode:
  enabled: false
  # How many members restart at once in a rolling update: a number, or a share of the nodes.
  maxUnavailable: 5%
  # Empty: a member takes its zone from the pod label topology.kubernetes.io/zone, which Kubernetes
  # 1.35 and later copy from the host. On an older cluster, list all zones. Each zone then has its
  # own DaemonSet, and a node in another zone gets no member. A change between the empty list and
  # another list restarts all members at once.
  zones: []
  nodeSelector: {kubernetes.io/os: linux}
  # The default excludes Fargate nodes, which run no DaemonSet.
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions:
              - {key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}
  # The default tolerates every taint. Karpenter does not evict such a pod from a node that it
  # removes, so that member fails instead of leaving. With Karpenter, list your nodes' taints.
  tolerations: [{operator: Exists}]
  # Empty: system-node-critical. Such a pod finds room on a full node. It also stops after the
  # applications when its node shuts down, and so can still withdraw their instances.
  priorityClassName: ""
  # A number: the chart creates and uses a PriorityClass with this value instead. 0: no class,
  # and no ResourceQuota, which a namespace's administrator may not create.
  priority:
  # true: the annotations ask Prometheus to scrape every member, and not only the seeds.
  scrape: false
  # Each host keeps its member's ID and registrations in NAMESPACE/RELEASE below this directory.
  stateDirectory: /var/lib/hearsay-pods

# The DNS server, on both Services. 0: off. Every pod may send queries.
dns:
  port: 0
  # Empty: hearsay. Consul's clients expect consul.
  domain: ""

# Consul's HTTP API, on both Services. 0: off. Every pod may read.
consul:
  port: 0
  # The networks that may register, such as the pods' CIDR. `private` covers neither public IPv6
  # addresses nor 240.0.0.0/4, which some clusters give pods. Empty: the API is read-only. An instance
  # belongs to one member, so its program must always call the same member: the member of its
  # node, or a pod such as RELEASE-0.RELEASE-nodes.
  registerFrom: []
  # Name of a Secret whose key `token` every write must send.
  tokenSecret: ""

# Guards for an existing Redis or Valkey cluster: see values-guard.yaml.
guard:
  # observe: report what the guards would do. yes: promote replicas. no: dashboard only.
  mode: observe
  # Seed addresses (HOST:PORT) of the cluster to monitor, as a list or separated by spaces.
  # The guards then need fleet.keySecret or busAllow.
  monitor: ""
  # Seed addresses for guards that become members of the cluster. Prefer monitor: some clients
  # and operators treat every member as a server. Such guards cannot use fleet.keySecret.
  join: ""
  # The source of each guard's guard-zone. zone: the pod label topology.kubernetes.io/zone, which
  # Kubernetes 1.35 and later copy from the host. host: the host's name.
  zoneFrom: zone
  # Lets host agents join the guards: pods of this namespace with the label hearsay-agent: "true".
  agents: false

# Name of a Secret with the keys `auth.conf` (a line "requirepass ...") and `password` (the same
# password alone). Every command then needs the password.
#
# Without a Secret, other pods may send queries. Publishing, subscribing and asks need the user
# pubsub, and administrative commands the user admin. Their passwords are the key `token` of the
# Secrets RELEASE-pubsub and RELEASE-admin. Guards without a Secret refuse the clients of other pods.
authSecret: ""
# true: without authSecret, every client in clientAllow may publish, subscribe and ask.
# Empty: false, but `helm upgrade` stops if the installed release allows that.
anonymousPubSub:
# The same for all commands, including administrative commands such as SHUTDOWN.
anonymousAdmin:

# From `hearsayd --explain --nodes 1000 --cluster-nodes-max 1000`, with room for TLS and clients.
# There is no CPU limit: a throttled node sends its heartbeats late, and its peers then suspect it.
resources:
  cpu: 200m
  memory: 96Mi
  memoryLimit: 1536Mi

# The volume holds only state files, a few hundred bytes for each node.
storage:
  # false: a fleet's seeds need no StorageClass, but a replaced seed is a new member without
  # registrations. auto: true, unless everyNode is installed in a cluster without a default
  # StorageClass. A change needs `kubectl delete statefulset RELEASE --cascade=orphan` first.
  # With everyNode, auto needs the right to list StorageClasses.
  persistent: auto
  size: 64Mi
  class: ""

# Empty selects the runtime's default profile, which may refuse io_uring. The nodes then use epoll.
# For io_uring, copy deploy/seccomp.json below /var/lib/kubelet/seccomp on every host and give
# its relative path here.
seccompProfile: ""

# How long a master may take to switch over to a replica before its pod stops.
handOverSeconds: 30
