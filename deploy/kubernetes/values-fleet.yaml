# A fleet. Other pods join it through the headless service RELEASE-nodes.
#   hearsayctl keygen | kubectl create secret generic fleet-key --from-file=keys=/dev/stdin
#   helm install seeds deploy/kubernetes/chart -f deploy/kubernetes/values-fleet.yaml
replicas: 3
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
