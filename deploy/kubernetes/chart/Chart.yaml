apiVersion: v2
name: hearsay
description: A cluster of hearsayd nodes, or failover guards for a Redis or Valkey cluster
type: application
version: 1.5.0
appVersion: 1.5.0
