# The package on this machine; tools/dev package makes it.
hearsay_deb: build-package/hearsay.deb
# The binary archive on this machine, from tools/dev package tar. If set, the role unpacks the archive
# into /usr/local instead, and uses no package manager.
hearsay_archive: ""
# With `fleet`, the node has the unit, the files and the port of a member that is installed by hand:
# hearsayd@fleet, /etc/hearsay/fleet.conf, /var/lib/hearsay/fleet and 7380. Empty: hearsayd,
# /etc/hearsay/hearsay.conf, /var/lib/hearsay and 6379. Do not change this for an installed host.
hearsay_instance: ""
hearsay_port: "{{ 7380 if hearsay_instance == 'fleet' else 6379 }}"
# What the node listens on beside loopback, and tells the others: an IP address or a host name. Set it
# in the inventory if SSH uses another network. All hosts must be able to resolve the seeds' names.
hearsay_address: "{{ ansible_host | default(inventory_hostname) }}"
# The name of a fleet. Empty: the hosts form a cluster with slots.
hearsay_fleet: ""
# The text of the key file, from `hearsayctl keygen`; keep it in a vault. A fleet needs a key. Guards
# and agents need a key too, unless they have hearsay_bus_allow or tls-cluster.
hearsay_keys: "{{ lookup('file', hearsay_key_file | expanduser | realpath) if hearsay_key_file else '' }}"
# Instead, the path of the key file on this machine. ansible-vault may have encrypted the file.
hearsay_key_file: ""
# This host's services, each as "NAME PORT [CHECK] [OPTION=VALUE...]".
hearsay_services: []
# The ports of the DNS server and of Consul's HTTP API, usually 8600 and 8500. 0: off.
hearsay_dns_port: 0
hearsay_consul_port: 0
# The DNS domain. Empty: hearsay. Consul's clients expect consul.
hearsay_dns_domain: ""
# The addresses of both servers. Neither needs a login for reads.
hearsay_discovery_bind: [127.0.0.1]
# Whether programs may register through the API, and from which networks besides loopback.
hearsay_consul_register: false
hearsay_consul_register_from: []
# The token that every write must send; keep it in a vault. Empty: writes need no token.
hearsay_consul_token: ""
# A directory with Consul's *.json service definitions, such as /etc/consul.d.
hearsay_consul_service_dir: ""
hearsay_node_timeout_ms: "{{ 3000 if hearsay_fleet else 15000 }}"
# The seeds, as HOST:PORT. By default, a fleet has the first 12 hosts of the group hearsay_seeds, or
# else of the group hearsay. Any other cluster has the play's first 12 hosts.
hearsay_join: "{{ hearsay_seed_addresses }}"
# This host's availability zone.
hearsay_zone: ""
# In a fleet, up to this many failed members, or this share of them, are not a problem. Empty: none.
hearsay_tolerate_failed: ""
# How long a node may take to start, to join and to pass its checks again, or a cluster with slots to
# become healthy again. Then the batch fails.
hearsay_wait_seconds: 120
# How long to wait for another program that holds the package lock.
hearsay_lock_seconds: 300
# Change the nodes of a cluster with slots one at a time, even if the cluster is not healthy.
hearsay_one_at_a_time: false
# The playbook also reads hearsay_batches, the sizes of a fleet's batches. The last size repeats.
# Its default is [1, 10, "5%"].
# Seed addresses (HOST:PORT) of a Redis or Valkey cluster to monitor. The hosts then join each other.
hearsay_monitor: []
# Client ports of the Redis or Valkey servers on this host. The node is then their host agent, and
# hearsay_join must list the guards.
hearsay_agent_for: []
# Whether the agent holds a lease for each local master and fences it with nftables.
hearsay_agent_fence: false
# 0: as many as hearsayd's own default and the limit of open files allow.
hearsay_nodes_max: 0
# Keep the password in a vault. Empty: only clients of the host itself are answered.
hearsay_password: ""
# The networks of all other nodes: a node has no bus link to or from another address. auto accepts
# any address with a key or TLS. Without either, auto accepts private networks, and guards, agents and
# nodes with a cluster-name refuse auto.
hearsay_bus_allow: auto
# More lines for hearsay.conf.
hearsay_extra: []
# Kernel settings with their reasons: /usr/share/hearsay/60-hearsay.conf.
hearsay_sysctl: false
