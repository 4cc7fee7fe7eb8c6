# Alerts for a cluster with hearsay nodes. Each says what to look at first; the
# names in capitals are commands for redis-cli, asked of the node in the alert.
# Each cluster has a scrape job of its own, whose name begins with 'hearsay'.
groups:
  - name: hearsay
    rules:
      - alert: HearsayNodeGone
        expr: up{job=~"hearsay.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer the scraper"
          runbook: "Read the last lines of its log; exit code 2 and its one sentence name what the host refuses, 3 is a bug to report."
      - alert: HearsayOwnerStandsStill
        expr: hearsay_view_age_seconds > 5
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has published nothing for {{ $value }} s"
          runbook: "The process hangs or gets no processor: look at the host's load and steal time, then restart the node."
      - alert: HearsayClusterDown
        expr: redis_cluster_state == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The cluster is down as seen from {{ $labels.instance }}"
          runbook: "GET /readyz says which: slots without an owner (CLUSTER ADDSLOTS or a failover), or a majority out of reach (the network between this node and the masters)."
      - alert: HearsaySlotsFailed
        expr: redis_cluster_slots_fail > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} slots have a failed owner, as seen from {{ $labels.instance }}"
          runbook: "CLUSTER NODES shows the failed master; if it has a replica, CLUSTER FAILOVER FORCE on that replica brings the slots back (TAKEOVER if most masters are gone), else start the master again."
      - alert: HearsaySlotsUnassigned
        expr: redis_cluster_slots_assigned < 16384
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} knows owners for {{ $value }} of 16384 slots"
          runbook: "Ask redis-cli --cluster check for the slots; redis-cli --cluster fix assigns them."
      - alert: HearsayNodesSuspected
        expr: hearsay_nodes{state="pfail"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reach {{ $value }} nodes that others reach"
          runbook: "The way between the two is cut in one direction or both: HEARSAY WHY with the node's id says who accuses it, HEARSAY LINKS what is heard in each direction."
      - alert: HearsayNodesFailed
        expr: hearsay_nodes{state="fail"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes are marked as failed, as seen from {{ $labels.instance }}"
          runbook: "Start them again, or CLUSTER FORGET them on every node if they are gone for good."
      - alert: HearsayViewsDiffer
        expr: max by (job) (redis_cluster_known_nodes{job=~"hearsay.*"}) - min by (job) (redis_cluster_known_nodes{job=~"hearsay.*"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Nodes of {{ $labels.job }} know different numbers of nodes"
          runbook: "Compare CLUSTER NODES of the nodes with the most and the fewest; CLUSTER MEET the one that is missing, CLUSTER FORGET the one that is gone."
      - alert: HearsayConditionHolds
        expr: hearsay_condition > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }} holds on {{ $labels.instance }}"
          runbook: "The log line of that moment, and the event of the same name, name the nodes; HEARSAY WHY <node> tells who accuses one."
      - alert: HearsaySavesFail
        expr: hearsay_save_failing == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot save its cluster configuration"
          runbook: "INFO persistence has the reason in hearsay_save_error; make room or mend the disk. Until then the node neither votes nor takes new epochs."
      - alert: HearsayDiskHangs
        expr: hearsay_save_wait_seconds > 10
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has been at one save for {{ $value }} s"
          runbook: "Look for a device or a network file system that does not answer (dmesg); move 'dir' to a local disk."
      - alert: HearsayCertificateEnds
        expr: hearsay_tls_certificate_end_seconds > 0 and hearsay_tls_certificate_end_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends in less than a week"
          runbook: "Put a new one in place of tls-cert-file and tls-key-file and send SIGHUP; links that are open keep the old one."
      - alert: HearsayTlsRefused
        expr: rate(hearsay_net_tls_failed_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} closes TLS connections that fail"
          runbook: "The log names the peer and the reason: an expired certificate, a missing authority, or somebody who speaks no TLS."
      - alert: HearsayBusDenied
        expr: rate(hearsay_owner_bus_denied_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses bus connections from addresses that bus-allow does not name"
          runbook: "The log names the address and the command that lets it in; if it is no member, find out who it is."
      - alert: HearsayFramesRefused
        expr: sum without (verdict) (rate(hearsay_net_frames_checked_total{verdict!~"ok|more"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives frames that are no cluster messages"
          runbook: "INFO hearsay shows the verdicts in net_wire_*; somebody else's traffic reaches the bus port, or a network device damages bytes."
      - alert: HearsayTableFull
        expr: increase(hearsay_core_table_full_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} did not add a node: its table is full"
          runbook: "Raise cluster-nodes-max and restart, or CLUSTER FORGET nodes that are gone."
      - alert: HearsayLinksClosed
        expr: rate(hearsay_net_links_over_limit_total[5m]) + rate(hearsay_net_links_stalled_total[5m]) + rate(hearsay_owner_overflows_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} closes links to peers that take nothing"
          runbook: "HEARSAY LINKS shows which peer lags; look at that host, or raise cluster-link-sendbuf-limit."
      - alert: HearsayOwnerSlow
        expr: histogram_quantile(0.99, rate(hearsay_owner_turn_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One turn in a hundred of {{ $labels.instance }}'s owner thread takes {{ $value }} s"
          runbook: "Ask hearsayd --explain --nodes N what this cluster should cost; give the process a core of its own (cpu-pinning yes), or look for steal time."
      - alert: HearsayPaused
        expr: increase(hearsay_core_resumed_total[15m]) > 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} was held up for a while, more than once"
          runbook: "The host swaps, is suspended, or is overcommitted, or clients ask for seconds of work at once: failure detection starts afresh each time."
      - alert: HearsayMasterReplaced
        expr: increase(hearsay_guard_replaced_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} replaced a master whose process had ended"
          runbook: "Its log names both servers. Find out why the old one ended, and start it again: until then its shard has a replica less."
      - alert: HearsayMasterWouldBeReplaced
        expr: increase(hearsay_guard_would_tell_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A master's process ended, and {{ $labels.instance }} only observes"
          runbook: "HEARSAY EVENTS LAST has +guard-told with both servers and the milliseconds. If that was right, CONFIG SET guard yes on every guard, and the same in its configuration."
      - alert: HearsayMasterNotReplaced
        expr: increase(hearsay_guard_holds_total[10m]) + increase(hearsay_guard_lost_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} left a master that seems dead to the servers"
          runbook: "HEARSAY EVENTS LAST has +guard-held with the reason, or +guard-lost; docs/guides/failover-guards.md has what to do about each. CLUSTER NODES shows whether the servers replaced it."
      - alert: HearsayGuardNoCandidate
        expr: hearsay_guard_shards_without_candidate > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} masters have no replica that {{ $labels.instance }} could tell to take over"
          runbook: "HEARSAY GUARD names them, each with the reason: no replica, one that still copies or has lost its master, or one that may not fail over. Until then the death of such a master is left to the servers."
      - alert: HearsayMasterSilent
        expr: hearsay_guard_voters_up < hearsay_guard_voters_known
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets no answer from a master"
          runbook: "HEARSAY GUARD CHECK names it: it stands still, or a firewall or its TLS keeps this guard from its client port. If its clients wait too, find out what holds it."
      - alert: HearsayOneHostTooMany
        expr: hearsay_shards_on_one_host > 0 or hearsay_masters_on_one_host > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "With one host the cluster would lose a whole shard, or most of its masters"
          runbook: "HEARSAY GUARD CHECK on a guard names them. Failovers gather masters on one host: have some hand over to replicas elsewhere with HEARSAY GUARD SWITCHOVER, and give each shard a replica on another host."
      - alert: HearsayGuardsDisagree
        expr: hearsay_guard_quorum == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not reach enough other guards to act"
          runbook: "HEARSAY GUARD CHECK says how many answer: start those that are down, and give all the same requirepass. Until then dead masters are left to the servers, which take a node timeout and some seconds."
      - alert: HearsayGuardRights
        expr: hearsay_guard_servers_denied > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} servers refuse the user of the guard {{ $labels.instance }}"
          runbook: "Compare guard-auth-user and guard-auth-pass with ACL LIST on the servers: the user needs +ping +info +role +cluster|failover."
