# A fleet. Other pods join it through the headless service RELEASE-nodes.
#   hearsayctl keygen | kubectl create secret generic fleet-key --from-file=keys=/dev/stdin
#   helm install seeds deploy/kubernetes/chart -f deploy/kubernetes/values-fleet.yaml
replicas: 3
nodeTimeoutMs: 3000
resources:
  memory: 128Mi
  memoryLimit: 768Mi # above the worst case that `hearsayd --explain` prints for 5,000 members

fleet:
  name: prod
  keySecret: fleet-key
  tolerateFailed: 1%

dns:
  port: 8600
consul:
  port: 8500
