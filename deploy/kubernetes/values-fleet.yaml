# A fleet. Other pods join it through the headless service RELEASE-nodes.
#   hearsayctl keygen | kubectl create secret generic fleet-key --from-file=keys=/dev/stdin
#   helm install seeds deploy/kubernetes/chart -f deploy/kubernetes/values-fleet.yaml
replicas: 3
nodeTimeoutMs: 3000
nodesMax: 5000
resources:
  memoryLimit: 768Mi # above the worst case that `hearsayd --explain` prints for nodesMax members

fleet:
  name: prod
  keySecret: fleet-key

dns:
  port: 8600
consul:
  port: 8500
