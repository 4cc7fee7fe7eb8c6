# The local cluster's default StorageClass, and CoreDNS. The scheduler chooses the volumes itself.
# With immediate binding, it can miss the binding of a claim, and then waits five minutes.
{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner,
 volumeBindingMode: WaitForFirstConsumer,
 metadata: {name: standard, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: coredns, namespace: kube-system}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: coredns},
 roleRef: {kind: ClusterRole, name: view},
 subjects: [{kind: ServiceAccount, name: coredns, namespace: kube-system}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: coredns, namespace: kube-system}
data:
  Corefile: |
    .:53 {
        errors
        kubernetes cluster.local in-addr.arpa ip6.arpa
        cache 30
        loadbalance
    }
---
{apiVersion: v1, kind: Service, metadata: {name: kube-dns, namespace: kube-system},
 spec: {clusterIP: 10.96.0.10, selector: {app: coredns},
        ports: [{name: udp, port: 53, protocol: UDP}, {name: tcp, port: 53}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: coredns, namespace: kube-system}
spec:
  selector: {matchLabels: {app: coredns}}
  template:
    metadata: {labels: {app: coredns}}
    spec:
      serviceAccountName: coredns
      nodeSelector: {kubernetes.io/hostname: node1}
      volumes: [{name: config, configMap: {name: coredns}}]
      containers:
        - {name: coredns, image: "coredns:1", imagePullPolicy: Never,
           args: [-conf, /etc/coredns/Corefile],
           resources: {requests: {cpu: 100m}},
           volumeMounts: [{name: config, mountPath: /etc/coredns}]}
