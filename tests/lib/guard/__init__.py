"""Real servers with guards and agents, each at an address of its own.

    nodes, shards   the servers, and the cluster that they form
    guarded         that cluster with guards beside it
    lab             that cluster on separate hosts, with agents
    faults          firewalls, proxies, starved processes and crowds of clients
    writers         clients that record which writes were confirmed
    differences     the ways in which a replica can differ from its master
    formed          the nodes.conf of a formed cluster; a link to the demo's module
"""
