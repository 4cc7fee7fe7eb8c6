"""Clusters of hearsayd and real Redis or Valkey servers.

    process     the two kinds of nodes, which start from the same configuration file
    harness     Cluster, which forms them, and InteropCase, which ends them
    bus         a scripted peer on the cluster bus
"""
