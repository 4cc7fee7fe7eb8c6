apiVersion: v2
name: hearsay
description: A hearsay fleet for membership, service discovery and broadcast, a cluster with slots, or failover guards for Redis or Valkey
type: application
version: 2.0.0
appVersion: 2.0.0
