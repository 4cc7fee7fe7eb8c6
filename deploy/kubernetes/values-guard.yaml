# Three guards that monitor an existing Redis or Valkey cluster:
#   hearsayctl keygen | kubectl create secret generic guard-key --from-file=keys=/dev/stdin
#   helm install guard deploy/kubernetes/chart -f deploy/kubernetes/values-guard.yaml
replicas: 3

guard:
  # observe: report what the guards would do. yes: promote replicas.
  mode: observe
  # Any servers of the cluster, or the name of their headless service.
  monitor: redis-cluster-headless.default.svc.cluster.local:6379

# The Secret with the key that guards and agents share. Without a key, set busAllow instead.
fleet:
  keySecret: guard-key

# The Secret's `auth.conf` sets requirepass, which all guards share, and guard-auth-user and
# guard-auth-pass, with which the guards log in to the servers.
authSecret: guard-auth
