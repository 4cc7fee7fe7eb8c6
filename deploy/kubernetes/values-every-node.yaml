# A fleet with one member on every Kubernetes node, sized for 5,000 nodes.
#   hearsayctl keygen | kubectl create secret generic fleet-key --from-file=keys=/dev/stdin
#   openssl rand -hex 24 | tr -d '\n' |
#       kubectl create secret generic consul-token --from-file=token=/dev/stdin
#   helm install fleet deploy/kubernetes/chart -f deploy/kubernetes/values-every-node.yaml
everyNode:
  enabled: true

# The seeds, two for each of three zones. Their DNS name stays this short at any number of nodes.
replicas: 6

# These ports are opened on every host, where Redis may use the default ports.
port: 7380
busPort: 17380

nodeTimeoutMs: 3000
# The memory to provision and the worst case of `hearsayd --explain`, for 5,000 members with 16
# instances of three tags each.
resources:
  memory: 352Mi
  memoryLimit: 3072Mi

fleet:
  name: prod
  keySecret: fleet-key
  tolerateFailed: 1%

dns:
  port: 8600
consul:
  port: 8500
  registerFrom: [private]
  tokenSecret: consul-token
