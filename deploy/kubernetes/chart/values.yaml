# The templates use nothing but Go's own template language, none of Helm's functions.

# How many nodes. Three masters and a replica for each is the least that outlives
# the loss of a node; slots are given out once, see docs/guides/deployment.md.
replicas: 6

image:
  repository: hearsay
  tag: 1.0.0
  pullPolicy: IfNotPresent

port: 6379
busPort: 16379
metricsPort: 9121
# "::" where pods have IPv6 addresses only: the probes come to this port.
metricsBind: 0.0.0.0
clusterDomain: cluster.local

# The same on all nodes: how long a pod may be silent before it is failed over. One whose
# process has ended is after a second (cluster-restart-timeout).
nodeTimeoutMs: 15000
# What tables are sized for: above what the cluster may grow to.
nodesMax: 1000
maxclients: 1000
# Threads for the network; with the owner of the state that makes two busy ones.
reactors: 1
# Which networks may connect to the bus: "auto" is all private ones, as pods have.
busAllow: auto
# More lines for hearsay.conf, as many as you like.
extraConfig: ""

# Guards beside a Redis or Valkey cluster that exists already: see values-guard.yaml.
guard:
  # observe or yes.
  mode: observe
  # Servers of that cluster, HOST:PORT with blanks between; empty: these nodes are no guards.
  join: ""

# Name of a Secret with the keys `auth.conf` (a line "requirepass ...") and
# `password` (the same, alone). Without one, clients of every pod are answered.
authSecret: ""

# From `hearsayd --explain --nodes 1000 --cluster-nodes-max 1000`, with room for TLS
# and for clients. No CPU limit: a throttled node is late with its heartbeats, and
# late heartbeats are failures to all others.
resources:
  cpu: 100m
  memory: 64Mi
  memoryLimit: 256Mi

# nodes.conf only: a few hundred bytes for each node.
storage:
  size: 64Mi
  class: ""

# Empty for the runtime's default profile. That refuses io_uring, and nodes run on epoll;
# for io_uring, where deploy/seccomp.json lies below the kubelet's seccomp directory
# (/var/lib/kubelet/seccomp) on every host.
seccompProfile: ""

# How long a node may take to hand its slots to a replica before it stops.
handOverSeconds: 30
